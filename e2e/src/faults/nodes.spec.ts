import type { PartView } from '@das/contracts';
import { lines, script, testCluster, until, type TestCluster } from '../harness.js';
import type { Rest } from '../rest.js';
import { expectCompleteResult, limitTime, parseNodeNumber, waitForMidway, whenFull, work } from './work.js';

const slow = work(400, 0.06);

let running: TestCluster;

/**
 * Kills a node while it runs an attempt, when 20 to 80 % of the items are committed. Returns the parts that the node was running, and the
 * time of the kill.
 */
async function killMidway(victim: string, watcher: Rest, id: string): Promise<{ victimParts: PartView[]; at: number }> {
  await waitForMidway(watcher, id, slow);
  const victimParts = await until(`${victim} runs an attempt`, async () => {
    const live = await watcher.liveParts(id, victim);
    return live.length > 0 ? live : undefined;
  });
  const at = Date.now();
  await running.cluster.getNode(victim).kill('SIGKILL');
  const { committed } = (await watcher.view(id)).items;
  expect(committed).toBeLessThanOrEqual(slow.items * 0.8);
  return { victimParts, at };
}

/**
 * Checks that the parts of the killed node were assigned to other nodes. `at`: the time of the kill. It can be compared with the
 * start times in the database, because the test and the database run on the same machine.
 */
async function expectReassigned(
  watcher: Rest,
  id: string,
  victim: string,
  { victimParts, at }: { victimParts: PartView[]; at: number },
) {
  const after = new Map((await watcher.parts(id)).map((part) => [part.part, part]));
  for (const { part } of victimParts) {
    const attempts = after.get(part)?.attempts ?? [];
    const next = attempts.find(({ node, startedAt }) => node !== victim && startedAt >= at - 1_000);
    const finished = attempts.some(({ node, state }) => node === victim && state === 'committed');
    if (finished) continue;
    expect(next).toBeDefined();
    expect(next!.startedAt - at).toBeLessThan(limitTime(5_000));
  }
}

const others = (...names: string[]): string => ['node-1', 'node-2', 'node-3'].find((name) => !names.includes(name))!;

describe('a job whose node is killed', () => {
  beforeEach(async () => void (running = await testCluster()));
  afterEach(() => running.stop());

  // gossip.spec.ts also kills such a node.
  whenFull('loses no result if the node is neither the contact node nor the leader', async () => {
    const leader = (await running.node(1).leader()).leader!;
    const contact = others(leader);
    const victim = others(leader, contact);
    const rest = running.node(parseNodeNumber(contact));
    const job = await rest.submit(slow.submission);
    const killed = await killMidway(victim, rest, job.id);
    await running.waitForEnd(job.id, parseNodeNumber(contact));
    await expectCompleteResult(rest, job.id, slow);
    await expectReassigned(rest, job.id, victim, killed);
  });

  it('loses no result if the node is the leader', async () => {
    const { leader, term } = await running.node(1).leader();
    const contact = others(leader!);
    const rest = running.node(parseNodeNumber(contact));
    const job = await rest.submit(slow.submission);
    const killed = await killMidway(leader!, rest, job.id);
    await running.waitForEnd(job.id, parseNodeNumber(contact));
    await expectCompleteResult(rest, job.id, slow);
    const now = await rest.leader();
    expect(now.term).toBeGreaterThan(term);
    expect(now.leader).not.toBe(leader);
    await expectReassigned(rest, job.id, leader!, killed);
  });

  // The test after this one also reads the results of a killed contact node.
  whenFull('returns its results from another node if the contact node is killed', async () => {
    const leader = (await running.node(1).leader()).leader!;
    const contact = others(leader);
    const watcher = running.node(parseNodeNumber(others(contact)));
    const job = await running.node(parseNodeNumber(contact)).submit(slow.submission);
    const killed = await killMidway(contact, watcher, job.id);
    await running.waitForEnd(job.id, parseNodeNumber(others(contact)));
    await expectCompleteResult(watcher, job.id, slow);
    await expectReassigned(watcher, job.id, contact, killed);
  });

  it('continues split on another node if the contact node is killed during split', async () => {
    const leader = (await running.node(1).leader()).leader!;
    const contact = others(leader);
    const text = [
      'import time',
      'def split(params):',
      '    for n in range(200):',
      '        time.sleep(0.05)',
      '        yield n',
      'def map(item):',
      '    return item * 2',
    ].join('\n');
    const watcher = running.node(parseNodeNumber(leader));
    const job = await running.node(parseNodeNumber(contact)).submit({ code: script(text) });
    await until('split runs on the contact node and some items are committed', async () => {
      const split = (await watcher.liveParts(job.id, contact)).find(({ part }) => part === 'split:0-1');
      return split !== undefined && (await watcher.view(job.id)).items.committed > 20;
    });
    await running.cluster.getNode(contact).kill('SIGKILL');
    expect((await running.waitForEnd(job.id, parseNodeNumber(leader))).state).toBe('succeeded');
    expect(await watcher.results(job.id)).toBe(lines(200, (n) => n * 2));
    expect((await watcher.view(job.id)).generation).toBe(1);
  });
});

describe('a job whose servers are restarted', () => {
  beforeAll(async () => void (running = await testCluster()));
  afterAll(() => running.stop());

  async function runWithFault(cause: () => Promise<unknown>): Promise<void> {
    const rest = running.node(2);
    const job = await rest.submit(slow.submission);
    await waitForMidway(rest, job.id, slow);
    await cause();
    await running.waitForEnd(job.id, 2);
    await expectCompleteResult(rest, job.id, slow);
  }

  it('survives a restart of Postgres', () => runWithFault(() => running.cluster.postgres!.restart()));

  whenFull('survives a restart of NATS', () => runWithFault(() => running.cluster.nats!.restart()));

  it('survives ten seconds without NATS', () =>
    runWithFault(async () => {
      await running.cluster.nats!.kill();
      await new Promise((done) => setTimeout(done, 10_000));
      await running.cluster.nats!.restart();
    }));
});
