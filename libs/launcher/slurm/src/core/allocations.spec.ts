import {
  type Allocation,
  type ClusterFacts,
  type Ledger,
  applyCluster,
  applyQueue,
  emptyLedger,
  explainDelay,
  isUnjoined,
  planAllocations,
  recordFailure,
} from './allocations.js';

const rules = { id: 'a', max: 3, backlog: 2, resumedAt: 0 };
const now = 1_000_000;
type Code = NonNullable<ClusterFacts['jobs'][number]['waiting']>['code'];

const withStates = (...states: Allocation['state'][]): Ledger => ({
  ...emptyLedger,
  allocations: states.map((state, job) => ({ job: String(job), state, detail: '', invitation: `i${job}` })),
});
const wait = (ledger: Ledger, at = now, code: Code = 'slots', nodes: ClusterFacts['nodes'] = []): Ledger =>
  applyCluster(ledger, { jobs: [{ id: 'busy' }, { id: 'j', waiting: { code } }], nodes }, at, 0);
const requests = (ledger: Ledger, at = now): boolean => planAllocations(ledger, rules, at).mustRequest;

describe('an allocator', () => {
  it.each([
    ['slots', true],
    ['placement', true],
    ['drained', true],
    ['concurrency', false],
    ['rate', false],
    ['paused', false],
    ['leader', false],
  ] as const)('decides for a job that waits for %s', (code, expected) =>
    expect(requests(wait(emptyLedger, now, code))).toBe(expected),
  );

  it.each([
    [['queued'], true],
    [['queued', 'starting'], false],
    [['queued', 'running'], true],
    [['running', 'running', 'running'], false],
  ] as const)('respects the backlog and the maximum with %s', (states, expected) =>
    expect(requests(wait(withStates(...states)))).toBe(expected),
  );

  it('cancels queued allocations 10 s after the last wait, and at its end', () => {
    const ledger = applyCluster(wait(withStates('running', 'queued', 'starting')), { jobs: [], nodes: [] }, now + 1, 0);
    expect(planAllocations(ledger, rules, now + 9_999)).toEqual({ mustRequest: false, cancel: [] });
    expect(planAllocations(ledger, rules, now + 10_000).cancel).toEqual(['1']);
    expect(planAllocations(ledger, undefined, now).cancel).toEqual(['1']);
  });

  it('waits after a failure, and pauses after three until it is resumed or a node joins', () => {
    const fail = (ledger: Ledger) => recordFailure(ledger, 'no', now - 10_000);
    const twice = fail(fail(wait(withStates('queued'))));
    expect(requests(twice, now - 1)).toBe(false);
    expect(requests(twice)).toBe(true);
    expect(planAllocations(fail(twice), rules, now)).toEqual({ mustRequest: false, cancel: ['0'] });
    expect(planAllocations(fail(twice), { ...rules, resumedAt: now }, now).mustRequest).toBe(true);
    const joined = wait(twice, now, 'slots', [{ job: '0', isIdle: false }]);
    expect(joined).toMatchObject({ failures: [], allocations: [{ state: 'running' }] });
    expect(wait(fail(joined), now, 'slots', [{ job: '0', isIdle: false }]).failures).toHaveLength(1);
  });

  it('requests nothing for a job that leaves its nodes idle, until it is resumed', () => {
    const idle = [{ job: '0', isIdle: true }];
    const first = wait(withStates('running'), now, 'slots', idle);
    expect(requests(first)).toBe(false);
    expect(requests(wait(wait(first, now + 4_999, 'slots', idle)))).toBe(true);
    const later = wait(wait(first, now + 5_000, 'slots', idle), now + 60_000);
    expect({ wantedAt: later.wantedAt, requests: requests(later, now + 5_000) }).toEqual({
      wantedAt: now,
      requests: false,
    });
    const end = now + 60_000;
    expect(requests(wait(wait(later, end, 'retry'), end, 'placement'), end)).toBe(false);
    const facts = { jobs: [{ id: 'j', waiting: { code: 'slots' as const } }], nodes: [] };
    expect(requests(applyCluster(later, facts, end, end - 1), end)).toBe(true);
  });

  it('follows the queue, adopts unknown jobs, and reports which ended allocations have failed', () => {
    const before = withStates('queued', 'running', 'cancelled', 'starting', 'running', 'cancelled');
    const queue = ['0', '1', '2', '9'].map((job) => ({ job, isPending: job === '9', leftMs: 0, detail: '' }));
    const { ledger, ended } = applyQueue(before, queue);
    expect(ledger.allocations.map(({ state, invitation }) => `${state} ${invitation}`)).toEqual([
      'starting i0',
      'running i1',
      'starting i2',
      'queued undefined',
    ]);
    expect(ended.map(isUnjoined)).toEqual([true, false, false]);
  });
});

describe('the reason why no node arrives', () => {
  const paused = [1, 2, 3].reduce((ledger, at) => recordFailure(ledger, 'a line of a log', at), emptyLedger);
  const explain = (...ledgers: (Ledger & { problem?: string })[]) =>
    explainDelay(
      ledgers.map((ledger) => ({ rules, ledger })),
      'login',
    );

  it.each([
    [paused, /has paused.*on login.*`das alloc resume a`/],
    [{ ...emptyLedger, problem: 'squeue fails' }, /cannot request one/],
    [{ ...emptyLedger, waiting: [{ job: 'j', isUnfit: true }] }, /did not take it.*`das alloc resume a`/],
    [{ ...emptyLedger, allocations: [{ job: '7', state: 'queued' as const, detail: 'Priority' }] }, /job 7: Priority/],
  ])('names the cause, and quotes no log (%#)', (ledger, cause) => {
    expect(explain(ledger)).toMatch(cause);
    expect(explain(ledger)).not.toContain('of a log');
  });

  it('is omitted while any allocator makes progress', () => {
    expect(explain()).toBeUndefined();
    expect(explain(paused, withStates('starting'))).toBeUndefined();
    expect(explain(emptyLedger)).toBeUndefined();
  });
});
