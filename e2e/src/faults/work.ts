import { randomUUID } from 'node:crypto';
import { type PartView, api } from '@das/contracts';
import { Gate, waitForHeldParts } from '../support/gate.js';
import { type TestCluster, lines, script, sleepy, until, waitForEnd } from '../support/harness.js';
import type { Rest } from '../support/rest.js';

/** A job and its expected result. */
export interface Work {
  readonly items: number;
  readonly submission: object;
  readonly expected: string;
}

/** Returns a job whose items each wait for `seconds`. The result of an item is twice its number. */
export const work = (items: number, seconds: number, itemsPerPart = 4): Work => ({
  items,
  submission: { code: script(sleepy(seconds)), input: { range: [0, items] }, itemsPerPart },
  expected: lines(items, (index) => index * 2),
});

/** The size of a job with a gate. It has more waiting parts than any cluster has slots, so every node gets one. */
const itemCount = 160;
const freeItemCount = 16;

/**
 * Submits a job, and calls `causeFault` when some items are committed and `victim` (default: any node) holds parts that wait for a gate.
 * Then opens the gate, unless the fault has done so, and checks the result. Resolves with the final state of the parts that were held.
 */
export async function runWithFault(
  rest: Rest,
  causeFault: (gate: Gate) => Promise<unknown>,
  victim?: string,
): Promise<PartView[]> {
  using gate = new Gate();
  const job = work(itemCount, 0);
  // A node refuses jobs while it recovers from an earlier fault or a stall. With the key, a repeated request creates no second job.
  const upload: object = { ...job.submission, ...gate.createJob(freeItemCount) };
  const headers = { 'idempotency-key': randomUUID() };
  const { id } = await until('the job is accepted', () => rest.call(api.submitJob, {}, { upload, headers }));
  await until('an item is committed', async () => (await rest.view(id)).items.committed > 0);
  const held = await waitForHeldParts(rest, id, victim, freeItemCount);
  await causeFault(gate);
  gate.open();
  await expectCompleteResult(rest, id, job);
  return (await until('the node lists the parts', () => rest.parts(id))).filter(({ part }) => held.includes(part));
}

/** Kills a node that holds parts of a job. Checks the result, and that other nodes have run these parts. */
export async function runWithKilledNode(running: TestCluster, contact: string, victim: string): Promise<void> {
  const kill = () => running.cluster.getNode(victim).kill('SIGKILL');
  const held = await runWithFault(running.node(parseNodeNumber(contact)), kill, victim);
  expect(held).not.toEqual([]);
  for (const { attempts } of held) expect(attempts.filter(({ node }) => node !== victim)).not.toEqual([]);
}

/** Waits until `rest` reports a leader of a cluster with three nodes. Resolves with it, its term, and the two other nodes. */
export async function findRoles(rest: Rest): Promise<{ leader: string; term: number; others: [string, string] }> {
  return until('a leader is known', async () => {
    const { leader, term } = await rest.leader();
    const others = ['node-1', 'node-2', 'node-3'].filter((node) => node !== leader) as [string, string];
    return leader !== undefined && { leader, term, others };
  });
}

/**
 * Checks the result of a job. It must be complete and in order. Each item must be in exactly one part, and each part must be committed
 * exactly once.
 */
export async function expectCompleteResult(rest: Rest, id: string, { items, expected }: Work): Promise<void> {
  const view = await waitForEnd(rest, id);
  expect(view.failure).toBeUndefined();
  expect(view.state).toBe('succeeded');
  expect(await until('the node returns the results', () => rest.results(id))).toBe(expected);
  const parts = await until('the node lists the parts', () => rest.parts(id));
  for (const part of parts)
    expect({ part: part.part, commits: commits(part) }).toEqual({ part: part.part, commits: 1 });
  const ranges = parts.map(({ part }) => parseRange(part)).sort(([one], [other]) => one - other);
  expect(ranges.map(([from]) => from)).toEqual([0, ...ranges.slice(0, -1).map(([, to]) => to)]);
  expect(ranges.at(-1)?.[1]).toBe(items);
  expectTermsNeverFall(parts);
}

const commits = ({ attempts }: PartView): number => attempts.filter(({ state }) => state === 'committed').length;

function parseRange(part: string): [number, number] {
  const [, from, to] = /^map:(\d+)-(\d+)/.exec(part) ?? [];
  return [Number(from), Number(to)];
}

/**
 * Checks that no old leader assigned a part after a new leader. To do so, sorts the attempts by their start, and checks that their terms
 * never decrease.
 */
function expectTermsNeverFall(parts: readonly PartView[]): void {
  const attempts = parts.flatMap((part) => part.attempts);
  const terms = attempts.sort((one, other) => one.startedAt - other.startedAt).map(({ term }) => term);
  expect(terms).toEqual([...terms].sort((one, other) => one - other));
}

export const parseNodeNumber = (node: string): number => Number(node.split('-')[1]);
