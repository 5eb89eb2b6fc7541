import { type ExecutorHeartbeat, type JobSpec, effectsSilenceMs } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { Scenario, createHeartbeat, createJobRecord, openPart } from '../../testing/assigner.scenario.js';

const first = parseNodeId('node-1');
const createRecord = (options: Partial<JobSpec['options']>, cut = 0) =>
  createJobRecord('j', 1, {
    cut,
    spec: { options: { retries: 0, tolerate: 0, priority: 100, buckets: 1, ...options } },
  });

function beat(s: Scenario, more: Partial<ExecutorHeartbeat> = {}): void {
  s.do({
    kind: 'heartbeat',
    heartbeat: { ...createHeartbeat(first, 1, s.listAttempts(first)), sandbox: 'bwrap', ...more },
  });
}

/** The only item of a job runs on node-1, and node-2 is idle. */
function start(options: Partial<JobSpec['options']>, more?: (s: Scenario) => Partial<ExecutorHeartbeat>): Scenario {
  const s = new Scenario();
  beat(s);
  s.load(createRecord(options));
  beat(s, more?.(s));
  s.sendHeartbeat('node-2', 1);
  return s;
}

const listNodes = (s: Scenario) => s.plans.flatMap(({ attempts }) => attempts.map(({ node }) => node));

/** Lets time pass in which only node-2 sends heartbeats. Returns the time until it has the item, or Infinity. */
function measureMove(s: Scenario, withinMs = 2 * effectsSilenceMs): number {
  for (let ms = 0; ms <= withinMs; ms += 500) {
    if (listNodes(s).includes(parseNodeId('node-2'))) return ms;
    s.wait(500).sendHeartbeat('node-2', 1);
    s.do({ kind: 'tick' });
  }
  return Number.POSITIVE_INFINITY;
}

describe('the work of a silent node', () => {
  it('moves after the timeout of heartbeats if it has no effects', () => {
    expect(measureMove(start({}))).toBe(3_500);
  });

  it.each<[string, Parameters<typeof start>]>([
    ['uses the network', [{ network: true }]],
    ['writes a folder', [{ write: ['/data'] }]],
    ['runs without a sandbox', [{}, () => ({ sandbox: 'none' })]],
    [
      'has taken a lock',
      [{}, (s) => ({ attempts: s.listAttempts(first).map((one) => ({ ...one, usesLocks: true })) })],
    ],
  ])('moves only after 30 s if it %s, whatever gossip reports', (_, given) => {
    const s = start(...given);
    s.do({ kind: 'nodeLost', node: first, reason: 'it does not respond', isUnconfirmed: true });
    expect(measureMove(s)).toBe(effectsSilenceMs);
    expect(
      s.plans.flatMap(({ notes }) => notes.filter(({ message }) => message.includes('waiting up to'))),
    ).toHaveLength(1);
  });

  it('continues when the node returns', () => {
    const s = start({ network: true });
    measureMove(s, 20_000);
    beat(s);
    expect(measureMove(s, 20_000)).toBe(Number.POSITIVE_INFINITY);
    expect(s.plans.flatMap(({ ended }) => ended)).toEqual([]);
  });

  it('gets its 30 s after an outage in which the leader could hear nobody', () => {
    const s = start({ network: true });
    s.do({ kind: 'connection', up: false });
    measureMove(s, 40_000);
    s.do({ kind: 'connection', up: true });
    expect(measureMove(s)).toBe(effectsSilenceMs);
  });

  it('moves at once if the supervisor has seen this process end, but not an earlier one', () => {
    const s = start({ network: true });
    s.do({ kind: 'hostReported', node: first, state: 'died', epoch: 'e0' });
    expect(measureMove(s, 5_000)).toBe(Number.POSITIVE_INFINITY);
    s.do({ kind: 'hostReported', node: first, state: 'died', epoch: 'e1' });
    expect(measureMove(s)).toBe(0);
  });

  it('moves at once if the node has stopped without it', () => {
    const s = start({ network: true }, () => ({ draining: true, attempts: [] }));
    s.do({ kind: 'nodeLost', node: first, reason: 'it has stopped' });
    expect(measureMove(s)).toBe(0);
  });

  it.each([
    [{}, 0],
    [{ network: true }, effectsSilenceMs],
  ])('is treated alike by a new leader that has never heard of the node: %j', (options, ms) => {
    const s = new Scenario();
    s.sendHeartbeat('node-2', 1);
    s.do({ kind: 'nodeLost', node: first, reason: 'it does not respond' });
    const part = openPart('map', 0, 1, { state: 'assigned', lastAttempt: 1, live: [{ attempt: 1, node: first }] });
    s.load(createRecord(options, 1), {}, [part]);
    expect(measureMove(s)).toBe(ms);
  });
});
