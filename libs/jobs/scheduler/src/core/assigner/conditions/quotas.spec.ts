import { type JobOptions, type JobRecord, endlessGraceMs } from '@das/contracts';
import { parseJobId } from '@das/kernel';
import { Scenario, createJobRecord, openPart } from '../../../testing/assigner.scenario.js';
import type { Plan } from '../plan.js';
import { listWaiting } from './waiting.js';

let created = 0;
function createJob(id: string, options: JobOptions, items = 1, more: Partial<JobRecord> = {}): JobRecord {
  const { spec, ...record } = createJobRecord(id, items);
  const all = { ...spec.options, ...options };
  return { ...record, spec: { ...spec, options: all }, createdAt: (created += 1), ...more };
}

const newOptions = ['quotas', 'tenant', 'perTenant', 'delayMs', 'startAt'];

class Leader extends Scenario {
  override sendHeartbeat(node: string, slots: number): Plan {
    const attempts = this.listAttempts(node as never);
    const heartbeat = { node, epoch: 'e1', slots, draining: false, attempts, rssBytes: 0, workers: slots, newOptions };
    return this.do({ kind: 'heartbeat', heartbeat: heartbeat as never });
  }
  create(...job: Parameters<typeof createJob>): string[] {
    return listJobs(this.do({ kind: 'jobCreated', record: createJob(...job) }));
  }
  /** Lets time pass, and returns the jobs that start then. */
  pass(ms: number): string[] {
    return listJobs(this.wait(ms).sendHeartbeat('node-1', this.state.nodes.slots));
  }
  findAttempt(job: string): Plan['attempts'][number] {
    return this.plans.flatMap(({ attempts }) => attempts).findLast((attempt) => attempt.job === job)!;
  }
  end(job: string): string[] {
    return listJobs(this.finish(this.findAttempt(job), { ended: true }));
  }
  explain(job: string): string | undefined {
    return listWaiting(this.state, this.now, 0).find((one) => one.job === job)?.waiting.text;
  }
}

const listJobs = ({ attempts }: Plan): string[] => attempts.map(({ job }) => job);

function startLeader(slots = 4): Leader {
  const leader = Leader.withNode(slots) as Leader;
  leader.do({ kind: 'allLoaded' });
  return leader;
}

const db = (concurrency: number) => ({ quotas: [{ key: 'db', concurrency }] });
const api = (rate: string) => ({ quotas: [{ key: 'api', rate }] });
const inLine = { tenant: 'acme', perTenant: { concurrency: 1 } };

describe('the concurrency of a quota', () => {
  it('keeps a job waiting without a slot, and names itself', () => {
    const s = startLeader(2);
    expect([...s.create('a', db(1)), ...s.create('b', db(1)), ...s.create('other', {})]).toEqual(['a', 'other']);
    expect(s.explain('b')).toBe('It waits for the quota db, which permits 1 running item.');
    expect(s.end('other')).toEqual([]);
    expect(s.end('a')).toEqual(['b']);
  });

  it('follows the newest job, also if an older one is loaded later', () => {
    const s = startLeader();
    const old = createJob('old', db(1));
    expect([...s.create('a', db(1)), ...s.create('b', db(1))]).toEqual(['a']);
    expect(s.create('c', db(4)).sort()).toEqual(['b', 'c']);
    expect(listJobs(s.load(old))).toEqual(['old']);
  });

  it('does not return to the values that a resubmission has inherited', () => {
    const s = startLeader();
    s.create('a', db(1));
    const { spec, ...record } = createJob('retry', db(9));
    const retry = { of: parseJobId('old'), items: 'all' } as const;
    expect(listJobs(s.load({ ...record, spec: { ...spec, retry } }))).toEqual([]);
    const changed = { ...spec, job: parseJobId('changed'), retry: { ...retry, setsQuotas: true } };
    expect(listJobs(s.load({ ...record, spec: changed })).sort()).toEqual(['changed', 'retry']);
  });

  it('counts the items that overlap in a worker, and tells the node how many may', () => {
    const s = startLeader();
    s.create('small', { ...db(5), itemsPerSlot: 10 }, 1);
    s.create('large', { ...db(5), itemsPerSlot: 10 }, 1_000);
    expect(s.plans.at(-1)!.sends.flatMap(({ assignments }) => assignments)).toMatchObject([{ itemsAtOnce: 4 }]);
  });

  it('admits nothing before a new leader knows all running items', () => {
    const s = Leader.withNode(4) as Leader;
    expect(listJobs(s.load(createJob('waiting', db(2), 5)))).toEqual([]);
    const live = [{ attempt: 1, node: 'node-1' as never }];
    s.load(createJob('running', db(2), 1, { cut: 1 }), {}, [openPart('map', 0, 1, { live, lastAttempt: 1 })]);
    expect(listJobs(s.do({ kind: 'allLoaded' }))).toEqual(['waiting']);
  });

  it('does not hold back a step', () => {
    const s = startLeader();
    s.create('a', db(1));
    expect(s.create('b', db(1), 0, { state: 'splitting', sealed: false })).toEqual(['b']);
  });
});

describe('the rate of a quota', () => {
  it('admits one item for each gap, and asks for a plan at that time', () => {
    const s = startLeader();
    expect(['a', 'b', 'c'].flatMap((id) => s.create(id, api('1/s')))).toEqual(['a']);
    expect(s.explain('b')).toBe('It waits for the quota api, which permits 1/s.');
    expect(s.state.nextReviewAt).toBe(s.now + 1_050);
    expect(s.pass(1_049)).toEqual([]);
    expect(s.pass(1)).toEqual(['b']);
    expect(s.plans.at(-1)!.sends[0]!.assignments[0]).toMatchObject({ startGapMs: 1_050 });
  });

  it('gives the tenants turns, however many jobs they have', () => {
    const s = startLeader(100);
    for (const id of ['a1', 'a2', 'a3']) s.create(id, { ...api('1/s'), tenant: 'a' }, 100);
    for (let second = 0; second < 5; second += 1) s.pass(1_050);
    s.create('b', { ...api('1/s'), tenant: 'b' });
    expect([...s.pass(1_050), ...s.pass(1_050)]).toContain('b');
  });

  it('cuts parts whose slots wait only briefly, and takes back the starts that a part has not used', () => {
    const s = startLeader(1);
    s.create('a', { ...api('100/s'), itemsPerPart: 1_000 }, 1_000);
    expect(s.findAttempt('a').part).toBe('map:0-23');
    s.wait(11).finish(s.findAttempt('a'), { items: 1, children: [openPart('map', 1, 23)] });
    expect(s.findAttempt('a').part).toBe('map:1-23');
  });

  it('continues after the last start of an earlier leader', () => {
    const s = startLeader();
    const quotas = [{ key: 'api', rate: '1/m', setAt: 0, nextStartInMs: 2_000, pausedMs: 0 }];
    expect(s.create('a', api('1/m'), 1, { quotas })).toEqual([]);
    expect(s.pass(2_000)).toEqual(['a']);
  });

  it('counts a new rate from the last start, if the store has still named the old one', () => {
    const s = startLeader();
    const quotas = [{ key: 'api', rate: '1/s', setAt: 0, nextStartInMs: -57_000, pausedMs: 0 }];
    expect(s.create('a', api('1/m'), 1, { quotas })).toEqual([]);
    expect(s.pass(2_000)).toEqual(['a']);
  });
});

describe('a pause that an item asks for', () => {
  const pause = (s: Leader, job: string): string[] => {
    const children = [openPart('map', 0, 1, { tries: 1, pauses: 1, cooldownMs: 2_000 })];
    return listJobs(s.finish(s.findAttempt(job), { items: 0, children }));
  };

  it('holds back its tenant and no other, and then the item comes first', () => {
    const s = startLeader();
    s.create('first', inLine);
    s.create('second', inLine);
    expect(pause(s, 'first')).toEqual([]);
    expect(s.explain('second')).toMatch(/quota of the tenant acme, which an item has paused for another 2/);
    expect(s.create('other', { ...inLine, tenant: 'zeta' })).toEqual(['other']);
    expect(s.pass(2_000)).toEqual(['first']);
    expect(s.plans.at(-1)!.sends[0]!.assignments[0]).toMatchObject({ tries: 1, pauses: 1 });
  });

  it('ends the other parts of its quota early, and counts their return as no fault', () => {
    const s = startLeader();
    const pool = { quotas: [{ key: 'pool' }], concurrency: 1 };
    for (const job of ['pausing', 'long']) s.create(job, pool);
    s.create('other', {});
    pause(s, 'pausing');
    const stops = s.plans.flatMap((plan) => plan.drops);
    expect(stops).toMatchObject([{ attempts: [{ job: 'long' }], graceMs: endlessGraceMs }]);
    const attempt = stops[0]!.attempts[0]!;
    s.do({ kind: 'attemptFinished', finished: { attempt, node: 'node-1', outcome: 'abandoned' } as never });
    expect([...s.state.jobs.get(attempt.job)!.parts.values()]).toMatchObject([{ returned: 0 }]);
    expect(s.pass(2_000).sort()).toEqual(['long', 'pausing']);
  });

  it('holds back a job without a quota', () => {
    const s = startLeader(1);
    s.create('a', { itemsPerPart: 1 }, 3);
    expect(pause(s, 'a')).toEqual([]);
    expect(s.pass(2_000)).toEqual(['a']);
  });

  it('outlasts the leader', () => {
    const s = startLeader();
    const quotas = [{ key: 'pool', setAt: 0, nextStartInMs: 0, pausedMs: 2_000 }];
    expect(s.create('a', { quotas: [{ key: 'pool' }] }, 1, { quotas })).toEqual([]);
    expect(s.pass(2_000)).toEqual(['a']);
  });
});

describe('the jobs of a tenant', () => {
  it('count as one job when they share the slots', () => {
    const s = startLeader(0);
    for (let no = 0; no < 50; no += 1) s.create(`large-${no}`, { tenant: 'large' });
    s.create('small', { tenant: 'small', itemsPerPart: 1 }, 50);
    const started = listJobs(s.sendHeartbeat('node-1', 10));
    expect(started.filter((job) => job === 'small')).toHaveLength(5);
    expect(started.filter((job) => job !== 'small')).toEqual([0, 1, 2, 3, 4].map((no) => `large-${no}`));
  });

  it('start in the order of their submission with a concurrency of 1, even with other code', () => {
    const s = Leader.withNode(4) as Leader;
    const first = createJob('first', inLine, 2);
    const second = createJob('second', { ...inLine, priority: 1_000 });
    s.load(second);
    s.load(first);
    expect(listJobs(s.do({ kind: 'allLoaded' }))).toEqual(['first']);
    expect(listJobs(s.finish(s.findAttempt('first')))).toEqual(['first']);
    expect(s.end('first')).toEqual(['second']);
  });

  it('wait for an earlier job whose announcement is lost', () => {
    const s = startLeader();
    const first = createJob('first', inLine);
    expect(s.create('second', inLine, 1, { follows: parseJobId('first') })).toEqual([]);
    expect(s.plans.at(-1)!.loads).toEqual(['first', 'second']);
    expect(listJobs(s.load(first))).toEqual(['first']);
  });

  it('start during the load of a new leader, but not before an earlier job that is still unknown', () => {
    const s = Leader.withNode(4) as Leader;
    expect(s.create('new', inLine, 1, { follows: parseJobId('old') })).toEqual([]);
    s.create('other', { ...inLine, tenant: 'zeta' });
    expect(listJobs(s.do({ kind: 'startedLoaded' }))).toEqual(['other']);
    expect(s.plans.flatMap(({ loads }) => loads)).toEqual([]);
    expect(s.do({ kind: 'allLoaded' }).loads).toEqual(['new']);
  });

  it('keep their order if they have the same start time, however late their records arrive', () => {
    const s = startLeader();
    const [first, second] = [2_040, 2_000].map((startsInMs, no) =>
      createJob(`delayed-${no}`, inLine, 1, { startAt: 1e9, startsInMs }),
    );
    for (const record of [second!, first!]) s.load(record);
    expect(s.create('prompt', inLine)).toEqual(['prompt']);
    expect([...s.end('prompt'), ...s.pass(2_000)]).toEqual([]);
    expect(s.pass(40)).toEqual(['delayed-0']);
    expect(s.end('delayed-0')).toEqual(['delayed-1']);
  });

  it('pass a job that is moved behind them', () => {
    const s = startLeader();
    const moved = createJob('moved', inLine, 1, { startAt: 1e9, startsInMs: 1_000 });
    s.load(moved);
    s.create('next', inLine, 1, { startAt: 1e9 + 1_000, startsInMs: 2_000 });
    s.load({ ...moved, spec: { ...moved.spec, revision: 1 }, startAt: 1e9 + 8_000, startsInMs: 9_000 });
    expect(s.pass(2_000)).toEqual(['next']);
  });

  it('keep their limits if one of them names none', () => {
    const s = startLeader();
    s.create('limited', { tenant: 'acme', perTenant: { concurrency: 1 } });
    expect(s.create('plain', { tenant: 'acme' })).toEqual([]);
    expect(s.create('free', { tenant: 'acme', perTenant: {} }).sort()).toEqual(['free', 'plain']);
  });

  it('pass a job that waits for a retry', () => {
    const s = startLeader();
    s.create('first', inLine);
    s.create('second', inLine);
    const children = [openPart('map', 0, 1, { tries: 1, cooldownMs: 60_000 })];
    expect(listJobs(s.finish(s.findAttempt('first'), { items: 0, children }))).toEqual(['second']);
  });
});

describe('a delayed job', () => {
  it('takes no step before its time, and its deadline counts from then', () => {
    const s = startLeader();
    expect(s.create('a', { deadlineMs: 1_000 }, 1, { startAt: 2_000, startsInMs: 2_000, ageMs: 0 })).toEqual([]);
    s.create('empty', {}, 0, { startsInMs: 2_000 });
    expect(s.explain('a')).toBe('It starts at 1970-01-01T00:00:02.000Z.');
    expect(s.pass(1_999)).toEqual([]);
    expect(s.plans.flatMap(({ advances }) => advances)).toEqual([]);
    expect(s.pass(1)).toEqual(['a']);
    expect(s.plans.at(-1)!.advances).toMatchObject([{ job: 'empty', to: 'succeeded' }]);
  });

  it('leaves the leader if it is moved far away', () => {
    const s = startLeader();
    const record = createJob('a', {}, 1, { startsInMs: 2_000 });
    s.load(record);
    s.load({ ...record, spec: { ...record.spec, revision: 1 }, startsInMs: 60_000 });
    expect(s.state.jobs.size).toBe(0);
  });
});
