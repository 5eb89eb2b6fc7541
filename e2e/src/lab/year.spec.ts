// @tier release
// One cluster goes through a year in a lab. At the end, it still has every result of its first day.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import type { JobView, NodeView } from '@das/contracts';
import { findPostgres } from '@das/supervisor';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { Site, root } from '../faults/network/site.js';
import { followStep, runDas, waitForFault, waitForHealth } from '../faults/network/status.js';
import { Gate, allowGates } from '../support/gate.js';
import { lines, needsCluster, until, writeFiles } from '../support/harness.js';
import { bootUntilReady, bootUntilRefused, lifetimes, typeDas, waitForExpiry, waitUntilBack } from './absence.js';
import { Installation, versions } from './next-version.js';

needs('root', 'tun', 'iproute', 'mount', 'loop', 'ext4', 'postgres-other', 'patroni');
needsCluster();

const testMs = 900_000;
const [worker, lent] = ['worker', 'lent'];
const oldPostgres = process.env['DAS_TEST_OTHER_PG_BIN'];
const servers = ['server-2', 'server-3', 'server-4'] as const;
const folder = createTestFolder();
const gate = new Gate();
const [onRoot, onWorker] = [new Installation(), new Installation()];
let site: Site;

const sums = 'def map(n):\n    return sum(i ** 3 % 1009 for i in range(n * 1000))\n';
const pack = 'seq {} 50000 | gzip -n > {}.gz; sha256sum {}.gz';
/** The jobs of the first day: the words of `das run`, and a serial loop that does the same. */
const firstJobs = [
  {
    words: [join(folder, 'sums.py'), '--range', '0:40'],
    loop: `python3 -c '${sums}for n in range(40): print(map(n))'`,
  },
  {
    words: ['--command', pack, '--range', '0:6', '--node', lent, '--output-dir', join(folder, 'first-day')],
    loop: `for n in 0 1 2 3 4 5; do ${pack.replaceAll('{}', '$n')}; done`,
  },
];

const das = (host: string, ...args: string[]) => site.run(host, typeDas(site, host, args));
const ask = async <T>(...args: string[]) => JSON.parse(/^\{.*/m.exec(await das(root, '--json', ...args))![0]) as T;
const readPostgresVersion = () => readFileSync(join(site.getHome(root), 'postgres/data/PG_VERSION'), 'utf8');

async function submit(...words: string[]): Promise<string> {
  await das(root, 'run', ...words, '--sandbox', '--detach');
  return (await ask<JobView>('job', 'last')).id;
}

/** Returns the bytes of the files that `write` creates in an empty folder, by their names. */
async function collectFiles(write: (into: string) => unknown): Promise<Record<string, string>> {
  const into = mkdtempSync(join(folder, 'files-'));
  await write(into);
  return Object.fromEntries(readdirSync(into).map((name) => [name, readFileSync(join(into, name), 'latin1')]));
}

/** Waits for a job, and returns its output files and the file `result`. */
const download = (job: string, host: string = root) =>
  collectFiles((into) => das(host, 'results', job, '--output', join(into, 'result'), '--output-dir', into));

const waitForVersions = (...expected: string[]) =>
  until(`the nodes have the versions ${expected.join()}`, async () => {
    const { nodes } = await ask<{ nodes: NodeView[] }>('nodes');
    return nodes.map(({ version, limits }) => limits && version).join() === expected.join();
  });

/** Three machines form a cluster, and run jobs. Returns the IDs of the jobs. */
async function spendFirstDay(): Promise<string[]> {
  const settings = [...lifetimes.short, `DAS_PG_BIN=${oldPostgres}`];
  await site.nameHost(root, 'first.lab.test');
  await bootUntilReady(site, root, ['up', '--bind', 'first.lab.test'], settings);
  await das(root, 'config', 'set', 'job-retention', '400d');
  const invited = await das(root, 'node', 'invite', '--uses', '2');
  const [, invitation = '', url = ''] = /echo (\S+) \| das join (\S+)/.exec(invited) ?? [];
  await Promise.all(
    [worker, lent].map((host) => bootUntilReady(site, host, ['join', url, invitation, '--name', host])),
  );
  await waitUntilBack(site, lent);
  const jobs = [];
  for (const { words } of firstJobs) jobs.push(await submit(...words));
  for (const job of jobs) await download(job);
  return jobs;
}

/** The machine that wrote the files leaves the lab. The others are off for longer than their credentials live. */
async function closeForHolidays(): Promise<void> {
  await site.halt(lent);
  await das(root, 'node', 'remove', lent);
  for (const host of [worker, root]) await das(host, 'down');
  await waitForExpiry(site, [worker, lent]);
  await bootUntilReady(site, root, ['up'], lifetimes.usual);
  expect((await bootUntilReady(site, worker, ['join'])).out()).toContain('renewed the credential');
  await waitUntilBack(site, worker);
}

/** Both machines get new addresses while they run. The name of the first machine follows. */
async function renumberNetwork(): Promise<void> {
  await site.changeAddress(worker);
  await waitUntilBack(site, worker);
  await site.changeAddress(root);
  for (const host of [root, worker]) await waitUntilBack(site, host);
}

/** The first machine returns without its unflushed writes. `das status` on the worker names the step. */
async function losePower(): Promise<void> {
  await site.cutPower(root, 'names');
  await followStep(site, root, await waitForFault(site, worker, 'unreachable', /runs no DAS/));
  for (const host of [root, worker]) await waitForHealth(site, host);
}

/** The admin chooses a newer Postgres. The conversion finds the old one on the PATH. */
async function changePostgres(): Promise<void> {
  const before = readPostgresVersion();
  await das(root, 'down');
  const bin = await findPostgres({ bin: process.env['DAS_PG_BIN'], path: process.env['PATH'] });
  await bootUntilReady(site, root, ['up'], [`DAS_PG_BIN=${bin}`, `PATH=${process.env['PATH']}:${oldPostgres}`]);
  expect(readPostgresVersion()).not.toBe(before);
  await waitUntilBack(site, worker);
}

/** One job runs during all steps: the first machine is upgraded, tries to go back, and the worker follows. */
async function upgrade(): Promise<void> {
  const gated = [join(folder, 'gated.py'), '--range', '0:6', '--set', 'items-per-part=1', '--read', gate.folder];
  const job = await submit(...gated);
  await until('two items are done', async () => (await ask<JobView>('job', job)).items.committed === 2);
  onRoot.install('next');
  await das(root, 'cluster', 'restart');
  await waitForVersions(versions.next, versions.current);
  const withNewOption = [...gated, '--colour', 'red', '--node', worker];
  await expect(submit(...withNewOption)).rejects.toThrow(`the option colour is too new for ${worker}`);

  onRoot.install('current');
  const refusal = `the database needs version ${versions.next} of DAS Node, and this is ${versions.current}`;
  expect(await runDas(site, root, 'cluster', 'restart')).toEqual({ code: 1, text: expect.stringContaining(refusal) });

  for (const installation of [onRoot, onWorker]) installation.install('next');
  await waitForVersions(versions.next, versions.current);
  await das(worker, 'cluster', 'restart');
  await waitForVersions(versions.next, versions.next);
  gate.open();
  for (const id of [job, await submit(...withNewOption)])
    expect(await download(id)).toEqual({ result: lines(6, (item) => item * 2) });
}

/** Starts the server machine `host` with the line for servers that `das` prints on the machine `by`. */
async function addServer(host: string, by: string, ...words: string[]): Promise<void> {
  const [, invitation = '', url = ''] = /echo (\S+) \| das join (\S+)/.exec(await das(by, ...words)) ?? [];
  await bootUntilReady(site, host, ['join', url, invitation, '--server', '--name', host]);
}

const waitForSurvival = (host: string) =>
  until(
    `${host} reports that the cluster is complete`,
    async () => (await runDas(site, host, 'status')).text.includes('survives the loss of one machine: yes'),
    300_000,
  );

/** The cluster grows to three servers, and replaces its first machine. No disk of the first day has data of the cluster then. */
async function growAndReplace(): Promise<void> {
  const [second, third, successor] = servers;
  await das(root, 'down');
  await bootUntilReady(site, root, ['up', '--bind', site.network.address(root), '--replicas', '3']);
  for (const host of [second, third]) await addServer(host, root, 'node', 'invite', '--role', 'server');
  await waitForSurvival(second);
  await das(root, 'down');
  await addServer(successor, second, 'node', 'replace', root, '--yes');
  await waitForSurvival(successor);
  await until('the worker runs a command', () => das(successor, 'exec', '--sandbox', '--node', worker, '--', 'true'));
}

beforeAll(async () => {
  await writeFiles(folder, { 'sums.py': sums, 'gated.py': gate.createJob(2).code.text });
  site = await Site.of([root, worker, lent, ...servers], allowGates, [root]);
  for (const host of [root, ...servers]) site.installations.set(host, onRoot);
  site.installations.set(worker, onWorker);
});

afterAll(async () => {
  gate.open();
  // The nodes stop in order, so that they remove their control groups.
  await Promise.all([worker, root, ...servers].map((host) => runDas(site, host, 'down')));
  for (const host of site.network.hosts) await site.halt(host);
  await site.remove();
}, testMs);

it(
  'has all results of its first day after a year',
  async () => {
    const jobs = await spendFirstDay();
    await closeForHolidays();
    await renumberNetwork();
    await losePower();
    await changePostgres();
    await upgrade();
    expect(await bootUntilRefused(site, lent, ['join'])).toContain('was removed from the cluster');
    await growAndReplace();

    // No clock was advanced, so only the policy shows that the jobs would not have expired.
    expect(await das(servers[2], 'config', 'get', 'job-retention')).toContain('400d');
    for (const [index, { loop }] of firstJobs.entries()) {
      const serial = await collectFiles((cwd) => execFileSync('sh', ['-c', `(${loop}) > result`], { cwd }));
      expect(await download(jobs[index]!, servers[2])).toEqual(serial);
    }
  },
  testMs,
);
