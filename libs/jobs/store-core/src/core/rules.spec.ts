import type { CommitRequest, JobSpec } from '@das/contracts';
import { type PartId, parseJobId, parseNodeId } from '@das/kernel';
import { checkCommit } from './commit-check.js';
import { decideCommit } from './commit.js';
import { decideAdvance, type PartTally } from './advance.js';
import { decideAppend, decideRestart, decideSeal, getFirstState } from './input.js';
import { countLines, takeItemsPage, takeOutputPage } from './pages.js';
import { decideSave } from './save-plan.js';
import { type JobFacts, type StoredPart, createPart, toOpenPart, toPartView, withAttempts } from './parts.js';

const job = parseJobId('job-1');
const node = parseNodeId('node-1');
const leaderRef = { term: 1, leader: node, writeSeq: 0 };
const facts = (change: Partial<JobFacts> = {}): JobFacts => ({
  state: 'running',
  generation: 1,
  sealed: true,
  items: 10,
  cut: 10,
  retries: 1,
  reduces: false,
  ...change,
});
const live = (part: StoredPart): StoredPart =>
  withAttempts(part, [{ attempt: 1, node, term: 1, state: 'live', startedAt: 5 }]);
const bytes = (text: string) => new TextEncoder().encode(text);
const text = (pieces: readonly Uint8Array[]) => Buffer.concat(pieces).toString();

describe('the initial state of a job', () => {
  const first =
    (input: JobSpec['input'], more: object = {}) =>
    () =>
      getFirstState({ spec: { input, options: {} } as JobSpec, codeText: '', ...more });
  const block = { no: 0, from: 0, to: 3, digest: '' };

  it.each([
    [{ kind: 'none' }, {}, { state: 'running', sealed: true, items: 0 }],
    [{ kind: 'range', from: -5, to: 5 }, {}, { state: 'running', sealed: true, items: 10 }],
    [{ kind: 'split' }, {}, { state: 'splitting', sealed: false, items: 0 }],
    [{ kind: 'blocks' }, {}, { state: 'submitted', sealed: false, items: 0 }],
    [{ kind: 'blocks' }, { items: 3, block }, { state: 'running', sealed: true, items: 3 }],
    [{ kind: 'blocks' }, { block }, { state: 'running', sealed: true, items: 3 }],
    [{ kind: 'blocks' }, { items: 0 }, { state: 'running', sealed: true, items: 0 }],
  ] as const)('depends on the input %j with %j', (input, more, expected) => {
    expect(first(input, more)()).toEqual(expected);
  });

  it('is not determined for a contradictory request, which is rejected', () => {
    expect(first({ kind: 'range', from: 5, to: 4 })).toThrow('spec.input.to: expected a range that does not end');
    expect(first({ kind: 'blocks' }, { items: 4, block })).toThrow('items: expected 3 items');
    expect(first({ kind: 'blocks' }, { items: 2 })).toThrow('items: expected 0 items');
    expect(first({ kind: 'blocks' }, { block: { ...block, no: 1 } })).toThrow('block: expected the first block');
    expect(first({ kind: 'blocks' }, { block: { ...block, from: 1 } })).toThrow('block: expected the first block');
  });
});

describe('a commit', () => {
  const request = (change: Partial<CommitRequest>): CommitRequest => ({
    attempt: { job, generation: 1, part: 'map:0-4' as PartId, attempt: 1 },
    node,
    busyMs: 1,
    rows: [],
    done: [{ from: 0, to: 4 }],
    failures: [],
    unfinished: [],
    ...change,
  });
  const map = live(createPart('map', 0, 4, 0));
  const check = (part: StoredPart, change: Partial<CommitRequest>) => () => checkCommit(part, request(change));
  const failure = { code: 'X', message: 'x' };

  it('contains nothing else if the complete part failed', () => {
    expect(check(map, { fatal: failure, done: [] })).not.toThrow();
    expect(check(map, { fatal: failure, done: [], unfinished: [{ from: 0, to: 4 }] })).not.toThrow();
    expect(check(map, { fatal: failure })).toThrow('fatal: expected');
    expect(check(map, { fatal: failure, done: [], failures: [{ ...failure, item: 0 }] })).toThrow('fatal: expected');
    expect(check(map, { fatal: failure, done: [], sealed: { items: 1 } })).toThrow('fatal: expected');
  });

  it('seals the job only if it completes the part of `split`', () => {
    const split = live(createPart('split', 0, 1, 0));
    const done = [{ from: 0, to: 1 }];
    expect(check(split, { done, sealed: { items: 4 } })).not.toThrow();
    expect(check(split, { done })).toThrow('sealed: expected');
    expect(check(map, { sealed: { items: 4 } })).toThrow('sealed: expected');
    expect(check(split, { done: [], failures: [{ ...failure, item: 0 }] })).not.toThrow();
  });

  it('can only have rows of its kind, for finished items, with one row per position', () => {
    const row = { kind: 'map' as const, bucket: 0, from: 0, to: 2, seq: 0, bytes: 1 };
    expect(check(map, { rows: [row, { ...row, seq: 1 }, { ...row, bucket: 1, kind: 'shuffle' }] })).not.toThrow();
    expect(check(map, { rows: [row, row] })).toThrow('rows: expected only one row at map 0 0 0');
    expect(check(map, { rows: [{ ...row, kind: 'gather' }] })).toThrow('rows: expected no gather rows');
    expect(check(map, { rows: [{ ...row, to: 0 }] })).toThrow('to belong to finished items');
    expect(check(map, { rows: [{ ...row, to: 5 }] })).toThrow('to belong to finished items');
    const reduce = live(createPart('reduce', 3, 4, 0));
    const ofReduce = { ...row, kind: 'reduce' as const, from: 3, to: 3 };
    expect(check(reduce, { done: [{ from: 3, to: 4 }], rows: [ofReduce] })).not.toThrow();
    expect(check(reduce, { done: [{ from: 3, to: 4 }], rows: [{ ...ofReduce, from: 4 }] })).toThrow('to belong to');
  });

  it('is fatal and adds no output line if a step failed permanently', () => {
    const gather = live(createPart('gather', 0, 1, 1));
    const decision = decideCommit({
      job: facts({ state: 'gathering' }),
      part: gather,
      now: 9,
      request: request({ done: [], failures: [{ ...failure, item: 0 }] }),
    });
    expect(decision).toMatchObject({
      outcome: 'committed',
      settled: [{ state: 'failed', fatal: true }],
      children: [],
      errorLines: [],
    });
  });

  it('adds no output line for a failed item if the script defines `reduce`', () => {
    const part = live(createPart('map', 0, 1, 1));
    const failed = request({ done: [], failures: [{ ...failure, item: 0 }] });
    expect(decideCommit({ job: facts(), part, now: 9, request: failed })).toMatchObject({ errorLines: [{ item: 0 }] });
    expect(decideCommit({ job: facts({ reduces: true }), part, now: 9, request: failed })).toMatchObject({
      errorLines: [],
    });
  });
});

describe('changing the state of a job', () => {
  const ask = (
    to: 'gathering' | 'succeeded' | 'failed' | 'running',
    parts: readonly StoredPart[] = [],
    generation = 1,
  ) => ({
    leaderRef,
    job,
    generation,
    to,
    parts: parts.map(({ part, kind, from, to: end, tries }) => ({
      job,
      generation: 1,
      part,
      kind,
      from,
      to: end,
      tries,
    })),
  });
  const gather = createPart('gather', 0, 1, 0);
  const tally = (change: Partial<PartTally> = {}): PartTally => ({ open: 0, failed: 0, fatal: false, ...change });

  it('waits until the job is sealed and all its items are cut and committed, unless the job fails', () => {
    for (const [change, open] of [
      [{}, 1],
      [{ sealed: false }, 0],
      [{ cut: 9 }, 0],
    ] as const) {
      expect(decideAdvance(facts(change), tally({ open }), ask('succeeded')).outcome).toBe('partsOpen');
      expect(decideAdvance(facts(change), tally({ open }), ask('failed')).outcome).toBe('advanced');
    }
    expect(decideAdvance(facts(), tally(), ask('gathering', [gather]))).toMatchObject({
      outcome: 'advanced',
      to: 'gathering',
      parts: [gather],
    });
  });

  it('rejects a leader that missed a failure, unless it fails the job or sends no count', () => {
    const knows = (failed: number) => ({ ...ask('succeeded'), failed });
    const outcome = (given: Partial<PartTally>, request: ReturnType<typeof knows> | ReturnType<typeof ask>) =>
      decideAdvance(facts(), tally(given), request).outcome;
    expect(outcome({ failed: 2 }, knows(1))).toBe('partsOpen');
    expect(outcome({ failed: 2 }, knows(2))).toBe('advanced');
    expect(outcome({ failed: 2 }, { ...knows(3), to: 'failed' })).toBe('partsOpen');
    expect(outcome({ failed: 2 }, ask('succeeded'))).toBe('advanced');
    expect(outcome({ fatal: true }, ask('succeeded'))).toBe('partsOpen');
    expect(outcome({ failed: 2, fatal: true }, { ...knows(0), to: 'failed' })).toBe('advanced');
  });

  it('changes nothing for another generation, and returns whether the leader must read the job again', () => {
    expect(decideAdvance(facts({ generation: 2 }), tally(), ask('succeeded'))).toEqual({
      outcome: 'partsOpen',
      parts: [],
    });
    expect(decideAdvance(facts({ generation: 2, state: 'failed' }), tally(), ask('succeeded')).outcome).toBe(
      'jobEnded',
    );
  });

  it('accepts only valid states and parts', () => {
    expect(() => decideAdvance(facts(), tally(), ask('running'))).toThrow(
      'to: expected one of gathering, succeeded, failed',
    );
    expect(() => decideAdvance(facts(), tally(), ask('succeeded', [gather]))).toThrow('parts: expected no parts');
    expect(() => decideAdvance(facts(), tally(), ask('gathering', [createPart('map', 0, 1, 0)]))).toThrow(
      'parts: expected reduce',
    );
    expect(() =>
      decideAdvance(facts(), tally(), ask('gathering', [{ ...gather, part: 'gather:0-2' as PartId }])),
    ).toThrow('parts: expected reduce');
  });
});

describe('input', () => {
  const block = { no: 1, from: 10, to: 12, digest: 'd' };
  const splitting = facts({ state: 'splitting', sealed: false });
  const part = live(createPart('split', 0, 1, 0));
  const attempt = { job, generation: 1, part: part.part, attempt: 1 };

  it('is accepted during split only from a live attempt of split', () => {
    const append = (change: object) =>
      decideAppend({
        job: splitting,
        stored: undefined,
        blocks: 1,
        part,
        request: { job, generation: 1, block, attempt },
        ...change,
      });
    expect(append({})).toBe('stored');
    expect(append({ part: undefined })).toBe('staleAttempt');
    expect(append({ part: live(createPart('map', 0, 1, 0)) })).toBe('staleAttempt');
    expect(append({ part: { ...part, state: 'failed' } })).toBe('staleAttempt');
    expect(append({ job: { ...splitting, generation: 2 } })).toBe('staleAttempt');
    expect(append({ job: facts() })).toBe('staleAttempt');
    expect(append({ job: facts({ state: 'failed' }) })).toBe('jobEnded');
    expect(append({ stored: block })).toBe('same');
    for (const change of [{ digest: 'e' }, { from: 9 }, { to: 13 }])
      expect(append({ stored: { ...block, ...change } })).toBe('different');
    expect(() => append({ request: { job, generation: 1, block } })).toThrow(
      'job: expected a job with incomplete input',
    );
  });

  it('is sealed once, with the number of stored items', () => {
    const seal = (change: Partial<JobFacts>, items = 10, generation = 1) =>
      decideSeal(facts(change), { job, items, generation });
    expect(seal({ state: 'submitted', sealed: false })).toBe('seal');
    expect(seal({})).toBe('sealed');
    expect(seal({ state: 'cancelled' })).toBe('jobEnded');
    expect(() => seal({}, 9)).toThrow('items: expected 10 items');
    expect(() => seal({}, 10, 2)).toThrow('items: expected 10 items');
    expect(() => seal({ state: 'splitting', sealed: false })).toThrow('come from split()');
  });

  it('restarts only for the live attempt of split, and keeps counting the retries', () => {
    expect(decideRestart(splitting, live(createPart('split', 0, 1, 2)), 1, 1)).toMatchObject({
      outcome: 'restarted',
      generation: 2,
      part: { part: 'split:0-1~2', state: 'pending' },
    });
    expect(decideRestart(splitting, part, 1, 2).outcome).toBe('staleAttempt');
    expect(decideRestart(splitting, undefined, 1, 1).outcome).toBe('staleAttempt');
    expect(decideRestart(facts({ state: 'cancelled' }), part, 1, 1).outcome).toBe('jobEnded');
  });
});

describe('a plan of the leader', () => {
  const save = (state: JobFacts['state'], parts: readonly StoredPart[], change: object = {}) =>
    decideSave({
      id: job,
      job: facts({ state, items: 10, cut: 0, sealed: state !== 'splitting' }),
      parts: new Map(),
      now: 1,
      request: {
        leaderRef,
        cuts: [],
        attempts: [],
        ended: [],
        parts: parts.map(({ part, kind, from, to, tries }) => ({ job, generation: 1, part, kind, from, to, tries })),
        ...change,
      },
    });

  it('can add a step only in the job state in which this step runs', () => {
    const kinds = ['split', 'main', 'reduce', 'gather'] as const;
    const findAllowedKinds = (state: JobFacts['state']) =>
      kinds.filter((kind) => save(state, [createPart(kind, 0, 1, 0)]).inserted.length === 1);
    expect(findAllowedKinds('splitting')).toEqual(['split']);
    expect(findAllowedKinds('running')).toEqual(['main']);
    expect(findAllowedKinds('gathering')).toEqual(['reduce', 'gather']);
    expect(save('running', [createPart('main', 0, 2, 0)])).toMatchObject({ inserted: [], stale: true });
  });

  it('cannot add parts during an upload, nor parts whose IDs do not match', () => {
    expect(save('submitted', [createPart('map', 0, 10, 0)])).toMatchObject({ inserted: [], stale: true });
    const named = { ...createPart('map', 0, 10, 0), part: 'map:0-9' as PartId };
    expect(save('running', [named], { cuts: [{ job, generation: 1, cut: 10 }] })).toEqual({
      repeats: [],
      inserted: [],
      updated: [],
      cut: 0,
      refused: [],
      stale: true,
    });
  });

  it('returns nothing for a job that it does not contain', () => {
    expect(
      decideSave({
        id: job,
        job: undefined,
        parts: new Map(),
        request: { leaderRef, parts: [], cuts: [], attempts: [], ended: [] },
        now: 1,
      }),
    ).toEqual({ repeats: [], inserted: [], updated: [], cut: 0, stale: false, refused: [] });
  });

  it('can end an attempt that starts in the same plan', () => {
    const part = createPart('map', 0, 10, 0);
    const ref = { job, generation: 1, part: part.part, attempt: 1 };
    const change = {
      cuts: [{ job, generation: 1, cut: 10 }],
      attempts: [{ ...ref, node }],
      ended: [{ ...ref, reason: 'refused' }],
    };
    expect(save('running', [part], change)).toMatchObject({
      inserted: [{ state: 'pending', attempts: [{ state: 'ended', reason: 'refused' }] }],
      stale: false,
    });
    const twice = {
      ...change,
      attempts: [
        { ...ref, node },
        { ...ref, node: parseNodeId('node-2') },
      ],
      ended: [],
    };
    expect(save('running', [part], twice)).toMatchObject({ inserted: [{ state: 'assigned' }], refused: [part.part] });
  });
});

describe('views of a part', () => {
  it('show an attempt as ended if it was live when the job ended', () => {
    const part = live(createPart('map', 0, 1, 0));
    expect(toOpenPart(part)).toMatchObject({ state: 'assigned', live: [{ attempt: 1, node }], lastAttempt: 1 });
    expect(toPartView({ ...part, state: 'assigned' }, {}).attempts).toMatchObject([{ state: 'live' }]);
    const view = toPartView({ ...part, state: 'cancelled' }, { finishedAt: 50 });
    expect(view.attempts).toMatchObject([{ state: 'ended', reason: 'the job ended', endedAt: 50 }]);
  });
});

describe('pages', () => {
  const block = (from: number, lines: string) => ({
    from,
    to: from + lines.split('\n').length - 1,
    bytes: bytes(lines),
  });

  it('select items from blocks by line', () => {
    const blocks = [block(0, 'a\nb\nc\n'), block(3, 'd\ne\n'), block(6, 'g\n')];
    const page = (from: number, to: number, max = 100) => {
      const { to: got, pieces } = takeItemsPage(blocks, from, to, max);
      return [got, text(pieces)];
    };
    expect(page(1, 4)).toEqual([4, 'b\nc\nd\n']);
    expect(page(0, 9)).toEqual([5, 'a\nb\nc\nd\ne\n']);
    expect(page(5, 7)).toEqual([5, '']);
    expect(page(6, 7)).toEqual([7, 'g\n']);
    expect(page(0, 5, 5)).toEqual([2, 'a\nb\n']);
    expect(page(0, 5, 1)).toEqual([0, '']);
    expect(page(2, 2)).toEqual([2, '']);
    expect(takeItemsPage([{ from: 0, to: 5, bytes: bytes('a\n') }], 3, 5, 100)).toEqual({ to: 3, pieces: [] });
  });

  it('count complete lines', () => {
    expect(['', 'a\n', 'a\nb\n', 'a', '\n\n'].map((lines) => countLines(bytes(lines)))).toEqual([
      0,
      1,
      2,
      undefined,
      2,
    ]);
  });

  it('select output rows up to the size of a page, and without a gap if required', () => {
    const row = (from: number, to: number, size = 10, seq = 0, failed = false) => ({
      kind: 'map' as const,
      bucket: 0,
      from,
      to,
      seq,
      bytes: size,
      failed,
    });
    const rows = [row(0, 1), row(0, 1, 10, 1), row(1, 3, 10, 0, true), row(3, 4, 10), row(6, 7)];
    const page = (ask: object, all = true, max = 100) => {
      const { rows: chosen, more, gap } = takeOutputPage(rows, { skipFailed: false, ...ask }, all, max);
      return [chosen.map(({ from, seq }) => `${from}.${seq}`).join(' '), more, gap];
    };
    expect(page({})).toEqual(['0.0 0.1 1.0 3.0 6.0', false, false]);
    expect(page({}, false)).toEqual(['0.0 0.1 1.0 3.0 6.0', true, false]);
    expect(page({ contiguousFrom: 0 })).toEqual(['0.0 0.1 1.0 3.0', false, true]);
    expect(page({ contiguousFrom: 0, skipFailed: true })).toEqual(['0.0 0.1 3.0', false, true]);
    expect(page({ skipFailed: true }, true, 25)).toEqual(['0.0 0.1', true, false]);
    expect(page({}, true, 5)).toEqual(['0.0', true, false]);
    expect(
      takeOutputPage(rows.slice(1), { skipFailed: false, after: { from: 0, seq: 0 }, contiguousFrom: 1 }, true, 100)
        .rows,
    ).toHaveLength(3);
  });
});
