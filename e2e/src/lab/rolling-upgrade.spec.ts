// @tier release
// @needs previous-release
// Four machines of the previous release are upgraded as the guide says, while a job and a pool of that release run. The supervisors, NATS and Postgres
// are never restarted. The tests are the steps of one story.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { getJoinHome, getTokenFile } from '@das/cluster-home';
import { api } from '@das/contracts';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { Project } from '../client/project.js';
import { Site, root } from '../faults/network/site.js';
import { Gate, allowGates, waitForHeldParts } from '../support/gate.js';
import { lines, needsCluster, until, waitForEnd, writeFiles } from '../support/harness.js';
import type { Command } from '../support/two-machines.js';
import { Installation, versions } from './next-version.js';
import { previous } from './old-releases.js';
import { createJob, createOldProgram, itemsPerStep, projectFiles } from './rolling-programs.js';

needs('tun', 'iproute', 'nftables');
needsCluster();

const early = 'early';
const control = 'control';
const late = 'late';
/** In the order of the upgrade. */
const hosts = [early, root, control, late];
const installations = new Map(hosts.map((host) => [host, new Installation('previous')]));
const newDas = [process.execPath, new Installation().program];
const folder = createTestFolder();
const oldFolder = createTestFolder();
const gates = hosts.map(() => new Gate());
const poolGate = new Gate();
const items = hosts.length * itemsPerStep;
const stepMs = 300_000;
/** With a rate, each node needs new requests to the store. */
const newOptions = ['--set', 'tenant=acme', '--rate', '100/s'];
let site: Site;
let job: string;
let oldProgram: Command;

/** Returns a command of the user, in the project. */
function asUser(...words: string[]): string[] {
  const variables = [`DAS_URL=${site.rest.url}`, `DAS_TOKEN_FILE=${getTokenFile(site.getHome(root))}`];
  return ['env', '-C', folder, ...variables, `DAS_CA_FILE=${join(site.getHome(root), 'ca.crt')}`, ...words];
}
const runAsUser = (...words: string[]): Promise<string> => site.run(root, asUser(...words));

async function submit(das: readonly string[], ...words: string[]): Promise<string> {
  const printed = await runAsUser(...das, 'run', '--sandbox', ...words, '--set', 'items-per-part=1', '--detach');
  return /^j-\w+$/m.exec(printed)![0];
}

/** Runs a job with an npm package, and with options that are new in this version. Returns the nodes that got a part. */
async function runNewJob(...options: string[]): Promise<string[]> {
  const id = await submit(newDas, 'layered.mjs', '--range', '0:24', ...newOptions, ...options);
  expect(await waitForEnd(site.rest, id)).toMatchObject({
    state: 'succeeded',
    code: { bundle: { layer: expect.any(String) } },
  });
  expect(await site.rest.results(id)).toBe(lines(24, (item) => item * 2));
  const parts = JSON.stringify(await site.rest.parts(id));
  return hosts.filter((host) => parts.includes(`"${host}"`));
}

const listSquares = (): number[][] =>
  [...oldProgram.out().matchAll(/^square (\d+) (\d+)$/gm)].map((found) => found.slice(1).map(Number));

/** Waits for more results than the pool has callers, so some of these calls have begun after this moment. */
async function waitForCalls(): Promise<void> {
  const wanted = listSquares().length + 8;
  await until(
    'the old pool has answered',
    async () => oldProgram.child.exitCode !== null || listSquares().length >= wanted,
  );
  if (oldProgram.child.exitCode !== null) throw new Error(`the old program has ended: ${oldProgram.out()}`);
}

/** Upgrades a machine while it holds a part of the job. */
async function upgrade(host: string): Promise<void> {
  const step = hosts.indexOf(host);
  await waitForHeldParts(site.rest, job, host, step * itemsPerStep);
  installations.get(host)!.install('current');
  await site.dasOn(host, 'cluster', 'restart');
  await until(`${host} has the new version`, async () => {
    const nodes = await site.rest.nodes().catch(() => []);
    return nodes.some(({ name, version, limits }) => name === host && version === versions.current && limits);
  });
  gates[step]!.open();
  await waitForCalls();
}

const readLog = (host: string): string =>
  readFileSync(
    join(host === root ? site.getHome(host) : getJoinHome(site.getHome(host)), 'log', `${host}.log`),
    'utf8',
  );

beforeAll(async () => {
  await new Project(folder).install();
  await new Project(oldFolder).install(previous.folder);
  await writeFiles(folder, { ...projectFiles, 'job.py': createJob(gates) });
  await writeFiles(oldFolder, { ...projectFiles, 'old.mjs': createOldProgram(poolGate) });
  site = await Site.of([root, early, control, late], { ...allowGates, DAS_SLOTS: '4' });
  for (const [host, installation] of installations) site.installations.set(host, installation);
  await site.up();
  await Promise.all([site.join(early), site.join(late), site.joinAsControl(control)]);
  const reads = gates.flatMap((gate) => ['--read', gate.folder]);
  job = await submit(previous.das, 'job.py', '--range', `0:${items}`, '-j', '25%', ...reads);
  oldProgram = site.start(root, asUser('env', '-C', oldFolder, process.execPath, 'old.mjs'));
  await waitForCalls();
}, 600_000);
afterAll(() => site?.remove());

it('upgrades a worker before the first machine', () => upgrade(early), stepMs);

it('upgrades the first machine, next to an old control node', () => upgrade(root), stepMs);

it('refuses a new pool and a new option with the name of the old control node', async () => {
  await expect(runAsUser(process.execPath, 'new.mjs')).rejects.toThrow(`too new for ${control} (${versions.previous})`);
  await expect(runNewJob()).rejects.toThrow(`too new for ${control} (${versions.previous})`);
});

it('upgrades the control node', () => upgrade(control), stepMs);

it('keeps a new pool and a new option away from the old worker', async () => {
  expect(await runAsUser(process.execPath, 'new.mjs')).toBe('9\n16,25\n');
  expect(await runNewJob()).not.toContain(late);
  await expect(runNewJob('--node', late)).rejects.toThrow(`too new for ${late} (${versions.previous})`);
});

it('upgrades a worker after the first machine', () => upgrade(late), stepMs);

it('has given the old job and the old pool the results of a serial loop', async () => {
  poolGate.open();

  expect(await runAsUser(...previous.das, 'results', job, '--follow')).toContain(lines(items, (item) => item * 2));
  expect(await oldProgram.ended).toBe(0);
  const calls = Number(/^opened after (\d+) calls$/m.exec(oldProgram.out())![1]);
  const expected = Array.from({ length: calls }, (_, number) => [number, number * number]);
  expect(listSquares().sort(([one], [other]) => one! - other!)).toEqual(expected);
});

describe('the upgraded cluster', () => {
  it('runs a new pool, its job, and a new option on each worker', async () => {
    expect(await runAsUser(process.execPath, 'new.mjs')).toBe('9\n16,25\n');
    for (const host of [early, late]) expect(await runNewJob('--node', host)).toEqual([host]);
  });

  it('lists the jobs that a group has set aside, also through the control node, which needs new permissions of NATS', async () => {
    const rest = site.connect((await site.rest.nodes()).find(({ name }) => name === control)!.restUrl!);
    await rest.call(api.createConsumerGroup, { group: 'g', filter: null });

    expect(await rest.call(api.listSetAsideJobs, {})).toMatchObject({ jobs: [] });
  });

  it('is healthy for both versions of das, and has logged no invalid message and no missing service', async () => {
    for (const das of [newDas, previous.das]) expect(await runAsUser(...das, 'status')).not.toMatch(/^fault /m);
    expect(await site.rest.call(api.listMissingServices, {})).toMatchObject({ missing: [] });
    // A slow restart raises this alert, which outlasts its cause.
    await until('no alert names a missing service', async () =>
      (await site.rest.call(api.listAlerts, {})).alerts.every(({ code }) => code !== 'SERVICE_MISSING'),
    );
    for (const host of hosts) expect(readLog(host).match(/.*(invalid|is missing, so).*/gi)).toBeNull();
  });
});
