import type { JobCounts, OpenPart } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { Scenario, createJobRecord, openPart } from '../../../testing/assigner.scenario.js';
import type { Plan } from '../plan.js';

const node = parseNodeId('node-1');
const options = { ...createJobRecord('x', 1).spec.options, itemsPerPart: 10, tolerate: 5 };
const record = createJobRecord('j', 20, { spec: { options } });
const { job } = record.spec;
const running = { lastAttempt: 1, live: [{ attempt: 1, node }] };
const noCounts = { committed: 0, failed: 0, open: 0 };

let cluster: Scenario;
let first: Plan['attempts'][number];
let second: typeof first;
beforeEach(() => {
  cluster = Scenario.withNode(2);
  [first, second] = cluster.load(record).attempts as [typeof first, typeof first];
});

const refuse = (): Plan => cluster.do({ kind: 'partRefused', job, part: first.part });
const answer = ({ rangeReads: [read] }: Plan, parts: OpenPart[], counts: Partial<JobCounts> = {}): Plan =>
  cluster.do({ kind: 'rangeRead', read: read!, reply: { parts, more: false, counts: { ...noCounts, ...counts } } });
const listParts = (): string[] => [...cluster.state.jobs.get(job)!.parts.keys()].sort();

describe('the repair of a range', () => {
  it.each([
    ['refusedEntry', refuse],
    ['staleAttempt', () => cluster.finish(first, { outcome: 'staleAttempt' })],
    ['alreadyCommitted', () => cluster.finish(first, { outcome: 'alreadyCommitted' })],
    ['unprovenReport', () => cluster.finish({ ...first, attempt: 7 })],
  ])('replaces one part, and counts each item once: %s', (cause, disagree) => {
    const planned = disagree();
    const request = { job, generation: 1, range: { kind: 'map', from: 0, to: 10 } };
    expect(planned).toMatchObject({ loads: [], attempts: [], rangeReads: [{ cause, request }] });
    const [rest] = answer(planned, [openPart('map', 6, 10)], { committed: 5, failed: 1 }).attempts;
    const failed = [{ code: 'SCRIPT_RAISED', message: 'raised' }];
    cluster.finish(first, { items: 5, failed, children: [openPart('map', 6, 10)] });
    cluster.finish(second, { items: 9, failed });
    expect(cluster.finish(rest!).advances).toMatchObject([{ to: 'succeeded', failed: 2 }]);
    expect(cluster.state.jobs.get(job)?.results.committed).toBe(18);
  });

  it('is obsolete after the report of the commit', () => {
    const planned = refuse();
    cluster.finish(first);
    answer(planned, [openPart('map', 0, 10, running)]);
    expect(listParts()).toEqual([second.part]);
  });

  it('is repeated if a child reports during the read', () => {
    const planned = refuse();
    const kept = openPart('map', 3, 4, running);
    const again = cluster.finish({ ...first, part: kept.part });
    answer(planned, [kept], { committed: 9 });
    expect(listParts()).toEqual([first.part, second.part]);
    answer(again, [], { committed: 10 });
    expect(listParts()).toEqual([second.part]);
  });

  it('neither revives nor replaces an attempt that ends during the read', () => {
    const planned = refuse();
    const again = cluster.finish(first, { outcome: 'abandoned' });
    expect(again).toMatchObject({ attempts: [], ended: [{ isReturn: true }] });
    expect(answer(planned, [openPart('map', 0, 10, running)]).attempts).toEqual([]);
    expect(answer(again, [openPart('map', 0, 10, { lastAttempt: 1 })]).attempts).toMatchObject([{ attempt: 2 }]);
  });

  it('waits until all ends of attempts are in a plan', () => {
    cluster = Scenario.withNode(2, { batchMax: 1 });
    cluster.load({ ...record, cut: 20 }, {}, [openPart('map', 10, 20, running), openPart('map', 0, 10, running)]);
    refuse();
    expect(cluster.do({ kind: 'nodeLost', node, reason: 'gone' }).rangeReads).toEqual([]);
    expect(cluster.do({ kind: 'tick' })).toMatchObject({
      ended: [{ part: first.part }],
      rangeReads: [{ part: first.part }],
    });
  });

  it('does not repeat an assignment that is possibly not saved', () => {
    refuse();
    const { sends } = cluster.wait(2_000).sendHeartbeat(node, 2, []);
    expect(sends).toMatchObject([{ assignments: [{ part: second.part }] }]);
  });

  it.each([undefined, { parts: [], more: false }, { parts: [], more: true, counts: noCounts }])(
    'becomes a reload without a complete reply: %j',
    (reply) => expect(cluster.do({ kind: 'rangeRead', read: refuse().rangeReads[0]!, reply }).loads).toEqual([job]),
  );

  it('follows a reload for the parts that have changed during it', () => {
    cluster.do({ kind: 'jobsStale', jobs: [job] });
    cluster.finish(second, { items: 9, children: [openPart('map', 10, 11, { tries: 1 })] });
    const planned = cluster.load({ ...record, cut: 20 }, {}, [
      openPart('map', 0, 10, running),
      openPart('map', 10, 20, running),
    ]);
    expect(planned.rangeReads).toMatchObject([{ part: second.part }]);
    expect(answer(planned, [openPart('map', 10, 11, { tries: 1 })]).attempts).toMatchObject([{ part: 'map:10-11~1' }]);
  });

  it('keeps its part out of the queue if the attempt ends during a reload', () => {
    refuse();
    cluster.do({ kind: 'jobsStale', jobs: [job] });
    cluster.finish(first, { outcome: 'abandoned' });
    expect(cluster.state.jobs.get(job)?.pending.size).toBe(0);
  });
});

describe('a poll causes no reload', () => {
  const open = { ...record, sealed: false, cut: 20 };
  beforeEach(() => {
    cluster = Scenario.withNode(2);
  });

  it('if it overtakes the announcement of an assigned item', () => {
    cluster.load(open);
    const planned = cluster.load({ ...open, items: 21, cut: 21 }, { open: 1 });
    expect(planned).toMatchObject({ loads: [], attempts: [], rangeReads: [{ part: 'map:20-21' }] });
    answer(planned, [openPart('map', 20, 21, running)]);
    expect(cluster.listAttempts(node)).toMatchObject([{ part: 'map:20-21' }]);
  });

  it('if the report of the last part overtakes it, unless the part stays open', () => {
    cluster.load(open, {}, [openPart('map', 0, 10, running)]);
    cluster.finish(first);
    expect(cluster.load(open, { open: 1 }).loads).toEqual([]);
    expect(cluster.wait(2_001).load(open, { open: 1 }).loads).toEqual([job]);
  });
});

describe('a new leader', () => {
  const load = (part: Partial<OpenPart>): Plan => {
    cluster = Scenario.withNode(4);
    return cluster.load({ ...record, cut: 20 }, {}, [openPart('map', 7, 8, { tries: 1, ...part })]);
  };

  it('starts a retry after its pause, with more slots after a stop for memory', () => {
    load({ cooldownMs: 30_000, needsMemory: true });
    expect(cluster.wait(29_999).sendHeartbeat(node, 4).attempts).toEqual([]);
    expect(cluster.wait(1).sendHeartbeat(node, 4).sends[0]?.assignments[0]?.slots).toBeGreaterThan(1);
  });

  it('continues to count the returns of a part', () => {
    const [attempt] = load({ returns: cluster.state.config.returnsMax - 1 }).attempts;
    expect(cluster.finish(attempt!, { outcome: 'abandoned' }).advances).toMatchObject([
      { failure: { code: 'PART_RETURNED' } },
    ]);
  });
});
