import { type Assignment, endlessGraceMs } from '@das/contracts';
import type { JobId, PartId } from '@das/kernel';
import { type AttemptEntry, toAttemptKey } from './attempt.js';
import { attemptsMax, endedMax, step } from './executor.js';
import { countFreeSlots, countSlotsForPlaces } from './slots.js';
import { type ExecutorEvent, type ExecutorState, countInState, createExecutor } from './executor-state.js';

const job = (name: string): JobId => name as JobId;
function map(from: number, more: Partial<Assignment> = {}): Assignment {
  const part = `map:${from}-${from + 1}` as PartId;
  return {
    job: job('j'),
    generation: 1,
    part,
    attempt: 1,
    kind: 'map',
    from,
    to: from + 1,
    tries: 0,
    ...more,
  } as Assignment;
}
const key = (assignment: Assignment): string => toAttemptKey(assignment);
const assign = (...assignments: Assignment[]): ExecutorEvent => ({ kind: 'assigned', term: 1, assignments });

/** Applies events and returns the effects as text. */
function run(
  start: ExecutorState,
  ...events: ExecutorEvent[]
): { state: ExecutorState; did: string[]; verdict: string } {
  let state = start;
  let verdict = '';
  const did: string[] = [];
  for (const event of events) {
    const next = step(state, event);
    ({ state, verdict } = next);
    expect(countInState(state, 'running')).toBeLessThanOrEqual(state.slots);
    for (const effect of next.effects) {
      if ('attempt' in effect)
        did.push(`${effect.kind} ${effect.attempt.assignment.job} ${effect.attempt.assignment.from}`);
      else did.push(effect.kind === 'saveTerm' ? `saveTerm ${effect.term}` : `repeatEnd ${effect.key}`);
    }
  }
  return { state, did, verdict };
}
const phases = (state: ExecutorState): string[] =>
  [...state.attempts.values()].map((attempt: AttemptEntry) => `${attempt.assignment.from} ${attempt.state}`);

describe('the executor', () => {
  const createFresh = () => createExecutor(2, 1);

  it('starts as many attempts as it has slots, in the order of their arrival', () => {
    const { state, did } = run(createFresh(), assign(map(0), map(1), map(2)));
    expect(did).toEqual(['prepare j 0', 'prepare j 1', 'prepare j 2', 'start j 0', 'start j 1']);
    expect(phases(state)).toEqual(['0 running', '1 running', '2 queued']);
  });

  it('starts the next attempt while a commit has no reply yet', () => {
    const { state, did } = run(createFresh(), assign(map(0), map(1), map(2)), { kind: 'finished', key: key(map(0)) });
    expect(did.at(-1)).toBe('start j 2');
    expect(phases(state)).toEqual(['0 committing', '1 running', '2 running']);
  });

  it('reports free slots only if a further attempt would start immediately', () => {
    const { state } = run(createFresh(), assign(map(0)));
    expect(countFreeSlots(state)).toBe(1);
    expect(countFreeSlots(run(state, assign(map(1), map(2))).state)).toBe(0);
    expect(countFreeSlots(run(createFresh(), { kind: 'bufferChanged', full: true }).state)).toBe(0);
    expect(countFreeSlots(run(createFresh(), { kind: 'draining' }).state)).toBe(0);
  });

  it('gives an attempt the lowest free slot, which it keeps while it commits', () => {
    const { state } = run(createFresh(), assign(map(0), map(1), map(2), map(3)), {
      kind: 'finished',
      key: key(map(1)),
    });
    const slots = [...state.attempts.values()].map(({ slot }) => slot);
    expect(slots).toEqual([0, 1, 1, undefined]);
  });

  it('removes an attempt after the reply to its commit', () => {
    const { state } = run(
      createFresh(),
      assign(map(0)),
      { kind: 'finished', key: key(map(0)) },
      { kind: 'committed', key: key(map(0)) },
    );
    expect(phases(state)).toEqual([]);
  });

  it('accepts a repeated assignment without starting the attempt twice', () => {
    const { did, verdict } = run(createFresh(), assign(map(0)), assign(map(0)));
    expect(did).toEqual(['prepare j 0', 'start j 0']);
    expect(verdict).toBe('accepted');
  });

  it('repeats the report if an ended attempt is assigned again', () => {
    const over: ExecutorEvent[] = [
      { kind: 'finished', key: key(map(0)) },
      { kind: 'committed', key: key(map(0)) },
    ];
    const { did } = run(createFresh(), assign(map(0)), ...over, assign(map(0)));
    expect(did.at(-1)).toBe(`repeatEnd ${key(map(0))}`);
  });

  it('stores a limited number of ended attempts', () => {
    const events = Array.from({ length: endedMax + 1 }, (_, n): ExecutorEvent[] => [
      assign(map(n)),
      { kind: 'returned', key: key(map(n)) },
    ]);
    const { state } = run(createFresh(), ...events.flat());
    expect(state.ended.size).toBe(endedMax);
    expect([...state.ended][0]).toBe(key(map(1)));
  });

  it('rejects lower terms than the highest one, and saves a higher term before its attempts start', () => {
    const higher = step(createFresh(), { kind: 'assigned', term: 5, assignments: [map(0)] });
    expect(higher.effects[0]).toEqual({ kind: 'saveTerm', term: 5 });
    const lower = step(higher.state, { kind: 'assigned', term: 4, assignments: [map(1)] });
    expect({ verdict: lower.verdict, state: lower.state, effects: lower.effects }).toEqual({
      verdict: 'staleTerm',
      state: higher.state,
      effects: [],
    });
    expect(step(higher.state, { kind: 'stopRequested', term: 4, attempts: [map(0)] }).verdict).toBe('staleTerm');
  });

  it('accepts the lower term of a new database', () => {
    const read = (term: number, highestTerm: number): ExecutorEvent => ({ kind: 'termRead', term, highestTerm });
    const { state, did } = run(createExecutor(1, 9), read(2, 9), read(7, 2));
    expect({ highestTerm: state.highestTerm, did }).toEqual({ highestTerm: 2, did: ['saveTerm 2'] });
  });

  it('keeps the highest term if it arrived while the term was read from the store', () => {
    const { state, did } = run(
      createExecutor(1, 5),
      { kind: 'assigned', term: 8, assignments: [] },
      { kind: 'termRead', term: 2, highestTerm: 5 },
    );
    expect({ highestTerm: state.highestTerm, did }).toEqual({ highestTerm: 8, did: ['saveTerm 8'] });
  });

  it('stops attempts at the request of a leader, and fills their slots', () => {
    const { did } = run(createFresh(), assign(map(0), map(1), map(2)), {
      kind: 'stopRequested',
      term: 1,
      attempts: [map(0)],
    });
    expect(did.slice(-2)).toEqual(['stop j 0', 'start j 2']);
  });

  it.each([
    [2_000, ['limitWait j 0', 'limitWait j 1', 'finishEarly j 1']],
    [endlessGraceMs, ['finishEarly j 1']],
  ])('limits the wait of started attempts, unless the grace is endless: %d', (graceMs, expected) => {
    const { state } = run(createFresh(), assign(map(0), map(1)), { kind: 'finished', key: key(map(0)) });
    expect(run(state, { kind: 'stopRequested', term: 1, attempts: [map(0), map(1)], graceMs }).did).toEqual(expected);
  });

  it('stops all attempts of an ended job, and no others', () => {
    const other = map(7, { job: job('k') });
    const events = [assign(map(0), map(1), map(2), other), { kind: 'finished', key: key(map(0)) } as const];
    const { state, did } = run(createFresh(), ...events, { kind: 'jobEnded', job: job('j') });
    expect(did.slice(-4)).toEqual(['stop j 0', 'stop j 1', 'stop j 2', 'start k 7']);
    expect(phases(state)).toEqual(['7 running']);
  });

  it('keeps committing attempts of a succeeded job, because their commit may have ended it', () => {
    const events = [assign(map(0), map(1)), { kind: 'finished', key: key(map(0)) } as const];
    const { state, did } = run(createFresh(), ...events, { kind: 'jobEnded', job: job('j'), succeeded: true });
    expect(phases(state)).toEqual(['0 committing']);
    expect(did.at(-1)).toBe('stop j 1');
  });

  it('stops only earlier generations of a restarted job', () => {
    const again = map(0, { generation: 2 });
    const { state } = run(createFresh(), assign(map(0), again), {
      kind: 'jobEnded',
      job: job('j'),
      belowGeneration: 2,
    });
    expect([...state.attempts.keys()]).toEqual([key(again)]);
  });

  it('starts no attempt while the output buffer is full', () => {
    const full = run(createFresh(), { kind: 'bufferChanged', full: true }, assign(map(0)));
    expect(phases(full.state)).toEqual(['0 queued']);
    expect(run(full.state, { kind: 'bufferChanged', full: false }).did).toEqual(['start j 0']);
  });

  it('returns queued attempts when it drains, lets running ones finish, and rejects new ones', () => {
    const { state, did } = run(createExecutor(1, 1), assign(map(0), map(1)), { kind: 'draining' });
    expect(did.at(-1)).toBe('refuse j 1');
    expect(phases(state)).toEqual(['0 running']);
    expect(run(state, assign(map(2)))).toMatchObject({ verdict: 'draining', did: [] });
    expect(run(state, { kind: 'finished', key: key(map(0)) }).did).toEqual([]);
  });

  it('starts only attempts in lent slots while it waits for its running items, and none afterwards', () => {
    const { state } = run(createExecutor(2, 1), assign(map(0)), { kind: 'draining', lends: true });
    const loan = (item: number) => ({ ...map(item), slots: 0 });
    expect(run(state, assign(map(1))).verdict).toBe('draining');
    expect(run(state, assign({ ...loan(2), isExtra: true })).verdict).toBe('draining');
    expect(run(state, assign(loan(3))).did).toEqual(['prepare j 3', 'start j 3']);
    expect(run(state, { kind: 'draining' }, assign(loan(4))).verdict).toBe('draining');
  });

  it('restores attempts with output on disk: they need no slot, do not run again, and end like others', () => {
    const held: ExecutorEvent = { kind: 'restored', assignments: [map(0), map(1)] };
    const { state, did } = run(createExecutor(1, 1), held, assign(map(0), map(2)));
    expect(phases(state)).toEqual(['0 committing', '1 committing', '2 running']);
    expect(did).toEqual(['prepare j 2', 'start j 2']);
    const over = run(
      state,
      { kind: 'committed', key: key(map(0)) },
      { kind: 'stopRequested', term: 1, attempts: [map(1)] },
    );
    expect(phases(over.state)).toEqual(['2 running']);
    expect(over.did).toEqual(['stop j 1']);
  });

  it('rejects assignments above its maximum number of attempts', () => {
    const many = Array.from({ length: attemptsMax }, (_, n) => map(n));
    const { state } = run(createFresh(), assign(...many));
    expect(step(state, assign(map(attemptsMax))).verdict).toBe('draining');
  });

  it('ignores late events of a stopped attempt', () => {
    const stopped = run(createFresh(), assign(map(0)), { kind: 'stopRequested', term: 1, attempts: [map(0)] });
    const late: ExecutorEvent[] = [
      { kind: 'finished', key: key(map(0)) },
      { kind: 'committed', key: key(map(0)) },
      { kind: 'returned', key: key(map(0)) },
    ];
    expect(run(stopped.state, ...late)).toMatchObject({ did: [], state: stopped.state });
  });

  it('throws for an impossible transition', () => {
    const { state } = run(createExecutor(1, 1), assign(map(0), map(1)));
    expect(() => step(state, { kind: 'finished', key: key(map(1)) })).toThrow(
      'no transition from queued to committing',
    );
    expect(() => step(state, { kind: 'other' } as never)).toThrow('unexpected kind');
  });
});

describe('an attempt with several slots or with GPUs', () => {
  const finish = (assignment: Assignment): ExecutorEvent => ({ kind: 'finished', key: key(assignment) });
  const listStarts = ({ did }: { did: string[] }): string[] => did.filter((effect) => effect.startsWith('start'));

  it('waits until its slots are free, and later attempts do not pass it', () => {
    const before = map(0, { slots: 2 });
    const wide = map(1, { slots: 3 });
    const after = map(2, { slots: 2 });
    const waiting = run(createExecutor(4, 1), assign(before, wide, after));
    expect(listStarts(waiting)).toEqual(['start j 0']);
    expect(countFreeSlots(waiting.state)).toBe(0);
    const running = run(waiting.state, finish(before));
    expect(running.did).toEqual(['start j 1']);
    const last = run(running.state, finish(wide));
    expect({ did: last.did, freeSlots: countFreeSlots(last.state) }).toEqual({ did: ['start j 2'], freeSlots: 2 });
  });

  it('shares no GPU with another attempt', () => {
    const attempts = [0, 1, 2].map((from) => map(from, { gpus: 1 }));
    const waiting = run(createExecutor(4, 1, 2), assign(...attempts));
    expect(listStarts(waiting)).toEqual(['start j 0', 'start j 1']);
    expect(run(waiting.state, finish(attempts[0]!)).did).toEqual(['start j 2']);
  });

  it('does not block the queue if it exceeds the node', () => {
    expect(listStarts(run(createExecutor(2, 1), assign(map(0, { slots: 3, gpus: 1 }), map(1))))).toEqual(['start j 0']);
  });
});

describe('an extra attempt', () => {
  const extra = (from: number, more: Partial<Assignment> = {}) => map(from, { slots: 0, isExtra: true, ...more });
  const apply = (state: ExecutorState, event: ExecutorEvent) => step(state, event).state;

  it('needs no slot, but waits while the node runs as many of them as it has slots', () => {
    const state = apply(createExecutor(1, 1), assign(map(0), map(1), extra(2), extra(3), map(4, { slots: 0 })));
    expect(phases(state)).toEqual(['0 running', '1 queued', '2 running', '3 queued', '4 running']);
    expect(phases(apply(state, { kind: 'finished', key: key(extra(2)) }))).toContain('3 running');
  });

  it('replaces the same attempt that waits for a slot', () => {
    const state = apply(createExecutor(1, 1), assign(map(0), map(1)));
    expect(phases(apply(state, assign(extra(0), extra(1))))).toEqual(['0 running', '1 running']);
  });

  it('waits for its GPUs', () => {
    const attempts = [extra(0, { gpus: 1 }), extra(1, { gpus: 1 }), extra(2)];
    expect(phases(apply(createExecutor(3, 1, 1), assign(...attempts)))).toEqual(['0 running', '1 queued', '2 running']);
  });
});

it('runs as many items of one worker key as their slots have places, and frees a slot with its last place', () => {
  const place = { key: 'k', perWorker: 2 };
  const placed = [0, 1, 2, 3, 4].map((from) => map(from, { place }));
  const { state } = step(createExecutor(2, 1), assign(...placed, map(5)));
  const finish = (at: number) => step(state, { kind: 'finished', key: key(placed[at]!) }).effects.length;
  expect(countInState(state, 'running')).toBe(4);
  expect([0, 1, 2].map(finish)).toEqual([1, 0, 1]);
  expect(countSlotsForPlaces(state)).toBe(1);
});
