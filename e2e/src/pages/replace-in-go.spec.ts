// @tier release
// Follows the guide that replaces a service, with examples/go-telemetry. The tests share one cluster, and run in order.
import type { NodeView } from '@das/contracts';
import { needs } from '@das/testing/run';
import { until } from '../support/harness.js';
import { type Terminal, machineForTests } from './machine.js';
import { followSteps, listBlocks, listSteps, readPage } from './page.js';

needs('go-nats', 'curl');
const openTerminal = machineForTests('true');
const readGuide = (section: string) => readPage('docs/guides/cluster/replace-a-service.md', section);
const longMs = 400_000;
/** With more than 16 attempts, most heartbeats list only the changes. Each of these has an eighth of a slot. */
const attempts = 32;

let terminal: Terminal;
const follow = (steps: ReturnType<typeof listSteps>) => followSteps(steps, terminal.folder, terminal.shell);
const run = async (line: string) => (await terminal.shell(line)).stdout.trim();
const readNode = async () => (JSON.parse(await run('das nodes --json')) as { nodes: NodeView[] }).nodes[0]!;

/** Returns the views of the node while a job fills it. Fields that differ between two runs have only their type. */
async function watchBusyNode(): Promise<object[]> {
  const job = await run(`yes 600 | head -n ${attempts} | das run --detach --jobs ${attempts} 'touch $$.up; sleep'`);
  await until('all items run', async () => (await run('ls *.up | wc -l')) === String(attempts));
  await until('the node is full', async () => (await readNode()).running === 4);
  const views = [];
  for (let i = 0; i < 5; i++) {
    const { cpu, memoryBytes, partsPerSecond, startedAt, restUrl, jobSlots, ...stable } = await readNode();
    const types = [cpu, memoryBytes, partsPerSecond, startedAt, restUrl].map((value) => typeof value);
    views.push({ ...stable, types, jobSlots: new Map(Object.entries(jobSlots ?? {})).get(job) });
  }
  await run(`das cancel ${job}; rm *.up`);
  await until('the node is idle', async () => (await readNode()).running === 0);
  return views;
}

beforeAll(() => {
  terminal = openTerminal();
  return follow(listSteps(readPage('examples/go-telemetry/README.md')));
}, longMs);
afterAll(() => run('kill $PROGRAM; das down'));

it(
  'shows the same nodes as the built-in telemetry',
  async () => {
    const guide = readGuide('Replace the service on your machine');
    const steps = listSteps(guide);
    const stop = steps.findIndex(({ command }) => command === 'das down');
    await follow(steps.slice(0, stop));
    const builtIn = await watchBusyNode();

    await follow(steps.slice(stop));
    const start = listBlocks(guide).find(({ language }) => language === 'sh')!.code;
    await run(`exec > program.log 2>&1\n${start}PROGRAM=$!`);
    await follow(listSteps(readGuide('Check the replacement')));
    expect(await watchBusyNode()).toEqual(builtIn);
  },
  longMs,
);

it('sends only valid replies, and says what it does not check', async () => {
  expect(await run('das doctor')).toContain('go-telemetry on node-1 does not check the cluster');
  expect(await run('das run echo ::: hello')).toBe('hello');
  await until('the rate counts the part', async () => (await readNode()).partsPerSecond! > 0);
  const request = 'curl -sS -o /dev/null -w %{http_code} -H "Authorization: Bearer $DAS_TOKEN"';
  for (const path of ['metrics', 'v1/alerts']) expect(await run(`${request} $DAS_URL/${path}`)).toBe('200');
  expect(await run('cat program.log home/log/node-1.log')).not.toMatch(/dropped an invalid|Permissions Violation/);
});

it('continues with a renewed credential, and exits when that one is revoked', async () => {
  await follow(listSteps(readGuide('Renew and revoke the credential')));
  await until('it has read the new file', async () => (await run('cat program.log')).includes('reconnected'));
  await until('it replies again', async () => (await run('das status')).includes('go-telemetry on node-1'));
  await run(`das token revoke $(grep -oP '"id": ?"\\K\\w+' renewed.json)`);
  await until('it gives up', async () => (await run('cat program.log')).includes('NATS has closed the connection'));
});
