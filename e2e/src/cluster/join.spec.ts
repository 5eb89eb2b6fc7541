// @tier release
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { readState } from '@das/cluster-home';
import { needs } from '@das/testing/run';
import { needsCluster, parseLines, until, writeFiles } from '../support/harness.js';
import { listSteps, readPage } from '../pages/page.js';
import { TwoMachines } from '../support/two-machines.js';

needsCluster();
needs('mount', 'iproute');

const machines = new TwoMachines();
const { first, second } = machines;

beforeAll(() => machines.make());
afterAll(() => machines.remove());

const objectsPort = '7457';
const fileBytes = 3_000_000;

/** Runs a job that copies a file on the second machine. Checks the copy, and which connection has carried it. */
async function copyFileOnSecond(way: 'direct' | 'fallback', brokerPort: string): Promise<void> {
  const content = randomBytes(fileBytes / 2).toString('hex');
  await writeFiles(machines.folder, { [`${way}/a.txt`]: content });
  const command = ['--sandbox', '--command', '(cat {}; echo) > b.txt', '--node', 'far', '--output-dir', `${way}-out`];
  expect(await machines.on(first, ['run', '--files', way, ...command]).ended).toBe(0);
  const copy = await readFile(join(machines.folder, `${way}-out`, 'b.txt'), 'utf8');
  expect(copy === `${content}\n`).toBe(true);
  // The connections to the broker stay open, so their counters include the whole job.
  const counts = second.run('ss', '-tinH', `dport = :${brokerPort}`).matchAll(/bytes_(?:sent|received):(\d+)/g);
  const onBus = [...counts].reduce((sum, [, bytes]) => sum + Number(bytes), 0);
  expect(onBus > 2 * fileBytes ? 'fallback' : onBus < fileBytes ? 'direct' : 'both').toBe(way);
}

/** Sends a request in clear text from the second machine to each open port of the first one. A reply may only require TLS. */
async function expectOnlyTls(): Promise<void> {
  const listening = first.run('ss', '-ltnH');
  const ports = Array.from(listening.matchAll(/ (?!127\.)\S+:(\d+) /g), ([, port]) => port!);
  // These are REST, NATS, gossip and objects.
  expect(ports).toHaveLength(4);
  const ask = 'exec 3<>/dev/tcp/$0/$1; printf "GET /v1/nodes HTTP/1.0\\r\\n\\r\\n" >&3; timeout 3 cat <&3; true';
  const [file = '', ...words] = second.enter(['bash', '-c', ask, machines.firstAddress]);
  const replies = await Promise.all(ports.map((port) => promisify(execFile)(file, [...words, port])));
  const readable = replies.map(({ stdout }) => stdout).filter((text) => /^(HTTP|INFO)/.test(text));
  expect(readable.sort()).toEqual([
    expect.stringMatching(/^HTTP\/1.1 400 [^]*\r\n\r\nThis port uses TLS\.[^\n]*\n$/),
    expect.stringMatching(/^INFO .*"tls_required":true/),
  ]);
}

it('das join adds a second machine, which then runs parts of jobs', async () => {
  machines.env = { DAS_OBJECTS_PORT: objectsPort };
  const up = machines.on(first, ['up', '--nodes', '1', '--bind', machines.firstAddress]);
  const line = await up.printed(/echo (\S+) \| .*das join (\S+) -/);
  const joined = machines.on(second, ['join', line[2]!, line[1]!, '--name', 'far', '--bind', machines.secondAddress]);
  await joined.printed(/ready/);

  // The last command of this section counts the items of each node.
  const { files, command } = listSteps(readPage('docs/guides/cluster/servers.md', 'Join further machines')).at(-1)!;
  await writeFiles(machines.folder, files);
  const run = machines.on(first, [...command.split(' ').slice(1), '--output', 'out.txt']);
  expect(await run.ended).toBe(0);
  const counts = parseLines<{ key: string }>(await readFile(join(machines.folder, 'out.txt'), 'utf8'));
  expect(counts.map(({ key }) => key)).toEqual(['far', 'node-1']);

  // A worker opens only its gossip port.
  const listening = second.run('ss', '-ltnH');
  expect(listening.trim().split('\n')).toHaveLength(1);
  await expectOnlyTls();

  const brokerPort = new URL((await readState(join(machines.folder, first.name)))!.nats!.url).port;
  await copyFileOnSecond('direct', brokerPort);
  // The first machine now drops its replies from the port of the objects, like a firewall.
  first.run('ip', 'rule', 'add', 'ipproto', 'tcp', 'sport', objectsPort, 'blackhole');
  await copyFileOnSecond('fallback', brokerPort);

  // The cluster uses the same ports after its restart. So the machine that had joined must find the cluster again.
  expect(await machines.on(first, ['down']).ended).toBe(0);
  expect(await up.ended).toBe(0);
  const again = machines.on(first, ['up', '--nodes', '1', '--bind', machines.firstAddress]);
  expect((await again.printed(/das join (\S+)/))[1]).toBe(line[2]);
  await until('the joined machine is back', async () => {
    const nodes = machines.on(first, ['nodes']);
    await nodes.ended;
    return /^far +alive +worker/m.test(nodes.out()) || undefined;
  });

  // When the machine joins again without --name, it must get its previous node name.
  expect(await machines.on(second, ['down']).ended).toBe(0);
  await joined.ended;
  await machines.on(second, ['join']).printed(/^far /m);
});
