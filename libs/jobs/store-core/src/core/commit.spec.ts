import { type CommitRequest, type NewPart, parsePartId, formatPartId } from '@das/contracts';
import { type PartId, parseJobId, parseNodeId } from '@das/kernel';
import * as fc from 'fast-check';
import { decideCommit } from './commit.js';
import { type JobFacts, type StoredPart, isPartOpen } from './parts.js';
import { decideSave } from './save-plan.js';

const job = parseJobId('job-1');
const nodes = ['node-1', 'node-2', 'node-3'].map(parseNodeId);
const items = 60;
const retries = 2;

/** A store with one job. It keeps the parts in a `Map`, and applies the decisions of `decideSave` and `decideCommit` to them. */
class Table {
  readonly parts = new Map<PartId, StoredPart>();
  readonly accepted: CommitRequest[] = [];
  cut = 0;
  now = 1_000;

  get facts(): JobFacts {
    return { state: 'running', generation: 1, sealed: true, items, cut: this.cut, retries, reduces: false };
  }
  get open(): StoredPart[] {
    return [...this.parts.values()].filter(isPartOpen);
  }
  get live() {
    return [...this.parts.values()].flatMap((part) =>
      part.attempts.map(({ attempt, state }) => ({ part, attempt, state })),
    );
  }

  save(acts: {
    parts?: NewPart[];
    cut?: number;
    attempts?: [PartId, number, number][];
    ended?: [PartId, number][];
  }): void {
    const ref = { job, generation: 1 };
    const request = {
      leaderRef: { term: 1, leader: nodes[0]!, writeSeq: 0 },
      parts: acts.parts ?? [],
      cuts: acts.cut === undefined ? [] : [{ ...ref, cut: acts.cut }],
      attempts: (acts.attempts ?? []).map(([part, attempt, node]) => ({ ...ref, part, attempt, node: nodes[node]! })),
      ended: (acts.ended ?? []).map(([part, attempt]) => ({ ...ref, part, attempt, reason: 'lost' })),
    };
    const decision = decideSave({ id: job, job: this.facts, parts: this.parts, request, now: this.now++ });
    for (const part of [...decision.inserted, ...decision.updated]) this.parts.set(part.part, part);
    this.cut = decision.cut;
  }

  cutNext(size: number): void {
    this.offer(this.cut, Math.min(items, this.cut + size));
  }
  /** Requests a part for any range, even an invalid one. A leader with an outdated state can send such a request. */
  offer(from: number, to: number): void {
    this.save({
      parts: [{ job, generation: 1, part: formatPartId('map', from, to, 0), kind: 'map', from, to, tries: 0 }],
      cut: to,
    });
  }

  commit(part: StoredPart, attempt: number, fates: readonly Fate[]): string {
    const request = createRequest(part, attempt, fates);
    let decision: ReturnType<typeof decideCommit>;
    try {
      decision = decideCommit({ job: this.facts, part: this.parts.get(part.part), request, now: this.now++ });
    } catch (thrown) {
      return (thrown as { code: string }).code;
    }
    if (decision.outcome !== 'committed') return decision.outcome;
    this.accepted.push(request);
    for (const child of decision.children) expect(this.parts.has(child.part)).toBe(false);
    for (const next of [...decision.settled, ...decision.children]) this.parts.set(next.part, next);
    return 'committed';
  }

  /** Checks that the parts partition the items [0, cut), that each part ID matches its part, and that each state matches the attempts. */
  check(): void {
    const real = [...this.parts.values()].filter(({ state }) => state !== 'replaced').sort((a, b) => a.from - b.from);
    const gaps = real.filter((part, i) => part.from !== (real[i - 1]?.to ?? 0) || part.to <= part.from);
    const wrong = [...this.parts].filter(([id, part]) => !isConsistent(id, part));
    expect(gaps).toEqual([]);
    expect(wrong).toEqual([]);
    expect(real.at(-1)?.to ?? 0).toEqual(this.cut);
  }
}

function isConsistent(id: PartId, part: StoredPart): boolean {
  const name = parsePartId(id);
  const count = (state: string) => part.attempts.filter((a) => a.state === state).length;
  const named = id === part.part && name?.from === part.from && name.to === part.to && name.tries === part.tries;
  const stateMatches = (part.state === 'assigned') === count('live') > 0 && count('committed') <= 1;
  return named && stateMatches && part.tries <= retries;
}

/** `refused`: the item failed, and the script does not allow a retry. `shared`: it failed in a worker of several jobs. */
type Fate = 'done' | 'failed' | 'refused' | 'shared' | 'unfinished';

function createRequest(part: StoredPart, attempt: number, fates: readonly Fate[]): CommitRequest {
  const runs: { fate: Fate; from: number; to: number }[] = [];
  for (let item = part.from; item < part.to; item++) {
    const fate = fates[(item - part.from) % fates.length] ?? 'done';
    const last = runs.at(-1);
    if (last?.fate === fate && (fate === 'done' || fate === 'unfinished')) last.to++;
    else runs.push({ fate, from: item, to: item + 1 });
  }
  const of = (fate: Fate) => runs.filter((run) => run.fate === fate).map(({ from, to }) => ({ from, to }));
  return {
    attempt: { job, generation: 1, part: part.part, attempt },
    node: part.attempts.find((one) => one.attempt === attempt)?.node ?? nodes[0]!,
    rows: of('done').map(({ from, to }) => ({ kind: 'map', bucket: 0, from, to, seq: 0, bytes: 1 })),
    done: of('done'),
    failures: [
      ...of('failed').map(({ from }) => ({ item: from, code: 'X', message: 'x' })),
      ...of('refused').map(({ from }) => ({ item: from, code: 'X', message: 'x', retry: false as const })),
      ...of('shared').map(({ from }) => ({ item: from, code: 'X', message: 'x', retry: 'newWorker' as const })),
    ],
    unfinished: of('unfinished'),
    busyMs: 1,
  };
}

const pick = fc.nat(1000);
const command = fc.oneof(
  fc.record({ kind: fc.constant('cut' as const), size: fc.integer({ min: 1, max: 12 }) }),
  fc.record({ kind: fc.constant('offer' as const), from: fc.nat(items), to: fc.nat(items) }),
  fc.record({ kind: fc.constant('start' as const), pick, number: fc.integer({ min: -1, max: 2 }), node: fc.nat(2) }),
  fc.record({ kind: fc.constant('end' as const), pick }),
  fc.record({
    kind: fc.constant('commit' as const),
    pick,
    fates: fc.array(fc.constantFrom<Fate>('done', 'done', 'done', 'failed', 'refused', 'unfinished'), {
      minLength: 1,
      maxLength: 12,
    }),
    twice: fc.boolean(),
  }),
);
type Command = typeof command extends fc.Arbitrary<infer C> ? C : never;

const nth = <T>(list: readonly T[], n: number): T | undefined => list[n % Math.max(1, list.length)];

function perform(table: Table, act: Command): void {
  if (act.kind === 'cut') return table.cutNext(act.size);
  if (act.kind === 'offer') return table.offer(act.from, act.to);
  if (act.kind === 'start') {
    const part = nth([...table.parts.values()], act.pick);
    if (part) table.save({ attempts: [[part.part, Math.max(1, part.attempts.length + act.number), act.node]] });
    return;
  }
  const target = nth(table.live, act.pick);
  if (!target) return;
  if (act.kind === 'end') return table.save({ ended: [[target.part.part, target.attempt]] });
  const first = table.commit(target.part, target.attempt, act.fates);
  if (act.twice && first === 'committed')
    expect(table.commit(target.part, target.attempt, act.fates)).toBe('alreadyCommitted');
}

/** Assigns and commits parts until none is open. The items in `bad` fail in every attempt. */
function finish(table: Table, bad: ReadonlySet<number>): void {
  for (let steps = 0; steps < 1_000; steps++) {
    if (table.cut < items) table.cutNext(7);
    const part = table.open[0];
    if (!part) return;
    const attempt = Math.max(0, ...part.attempts.map((a) => a.attempt)) + 1;
    table.save({ attempts: [[part.part, attempt, 0]], ended: part.attempts.map((a) => [part.part, a.attempt]) });
    const fates = Array.from({ length: part.to - part.from }, (_, i): Fate =>
      bad.has(part.from + i) ? 'failed' : 'done',
    );
    expect(table.commit(part, attempt, fates)).toBe('committed');
    table.check();
  }
  throw new Error('the job did not end');
}

describe('the rules of commits', () => {
  it('partition the items and give each item exactly one final state, for requests in any order', async () => {
    const property = fc.property(
      fc.array(command, { maxLength: 60 }),
      fc.uniqueArray(fc.nat(items - 1), { maxLength: 4 }),
      (acts, bad) => {
        const table = new Table();
        for (const act of acts) {
          perform(table, act);
          table.check();
        }
        finish(table, new Set(bad));
        const ends = [...table.parts.values()].filter(({ state }) => state === 'committed' || state === 'failed');
        const ended = ends
          .flatMap(({ from, to }) => Array.from({ length: to - from }, (_, i) => from + i))
          .sort((a, b) => a - b);
        expect(ended).toEqual(Array.from({ length: items }, (_, i) => i));
        const done = table.accepted
          .flatMap((request) => request.done)
          .flatMap(({ from, to }) => Array.from({ length: to - from }, (_, i) => from + i));
        expect(new Set(done).size).toBe(done.length);
        expect(table.live.some(({ state }) => state === 'live')).toBe(false);
      },
    );
    await fc.assert(property, { numRuns: 200 });
  });

  it('retry a failed item, unless its script has asked for no retry', () => {
    const table = new Table();
    table.cutNext(3);
    table.save({ attempts: [['map:0-3' as PartId, 1, 0]] });
    table.commit(table.open[0]!, 1, ['done', 'failed', 'refused']);
    expect(table.open).toMatchObject([{ part: 'map:1-2~1' }]);
    expect(table.parts.get('map:2-3' as PartId)).toMatchObject({ state: 'failed', failure: { item: 2 } });
  });

  it('give an item that fails in a shared worker one try beyond its retries, however often a node asks', () => {
    const table = new Table();
    table.cutNext(1);
    const tried: number[] = [];
    for (let [part] = table.open; part !== undefined && tried.length < 9; [part] = table.open) {
      tried.push(part.tries);
      table.now += 60_000;
      table.save({ attempts: [[part.part, 1, 0]] });
      table.commit(table.open[0]!, 1, ['shared']);
    }
    expect(tried).toEqual([0, 1, 2, retries + 1]);
  });

  it('divide the duration of an attempt among the pieces of its part, without changing the sum', () => {
    const table = new Table();
    table.cutNext(10);
    table.save({ attempts: [['map:0-10' as PartId, 1, 0]] });
    const [part] = table.open;
    table.commit(part!, 1, ['done', 'done', 'failed', 'done', 'unfinished']);
    const pieces = [...table.parts.values()].filter(({ state }) => state !== 'replaced');
    const sum = pieces.reduce((total, { busyMs = 0 }) => total + busyMs, 0);
    expect(sum).toBeCloseTo(1);
  });

  it('delete the oldest ended attempts of a part, and never reuse the number of an attempt', () => {
    const table = new Table();
    table.cutNext(1);
    const part = 'map:0-1' as PartId;
    for (let attempt = 1; attempt <= 100; attempt++) {
      table.save({ attempts: [[part, attempt, 0]] });
      table.save({ ended: [[part, attempt]] });
    }
    expect(table.open[0]?.attempts.map((a) => a.attempt)).toEqual(Array.from({ length: 32 }, (_, i) => 69 + i));
    table.save({ attempts: [[part, 5, 0]] });
    expect(table.open[0]?.state).toBe('pending');
    table.save({ attempts: [[part, 101, 1]] });
    expect(table.commit(table.open[0]!, 101, ['done'])).toBe('committed');
  });
});

describe('part ids', () => {
  it('describe their part, and no other text is parsed as a part ID', async () => {
    await fc.assert(
      fc.property(
        fc.constantFrom('split', 'map', 'reduce', 'gather', 'main'),
        fc.maxSafeNat(),
        fc.maxSafeNat(),
        fc.nat(1000),
        (kind, from, to, tries) => {
          expect(parsePartId(formatPartId(kind, from, to, tries))).toEqual({ kind, from, to, tries });
        },
      ),
    );
    for (const text of ['map:0', 'map:00-1', 'map:0-1~0', 'sort:0-1', 'map:-1-1', ' map:0-1', 'map:0-1~', ''])
      expect(parsePartId(text)).toBeUndefined();
  });
});

it.each([
  ['the end of its phases', [5, 10, 0, 85], 1_100],
  ['its start, if it has no phases', undefined, 1_000],
  ['the time of the commit at the latest', [0, 0, 0, 9_000], 3_000],
])('a recall divides the time of an attempt at %s', (_, phases, at) => {
  const table = new Table();
  const part = formatPartId('map', 0, 2, 0);
  table.cutNext(2);
  table.now = 1_000;
  table.save({ attempts: [[part, 1, 0]] });
  const attempt = { job, generation: 1, part, attempt: 1 };
  const outcome = { done: [{ from: 0, to: 1 }], kept: { from: 1, to: 2 }, failures: [], unfinished: [], rows: [] };
  const timing = phases && { slot: 0, phases };
  const request: CommitRequest = {
    attempt,
    node: nodes[0]!,
    runId: 'run',
    sandbox: 'none',
    busyMs: 0,
    timing,
    ...outcome,
  };
  const decision = decideCommit({ job: table.facts, part: table.parts.get(part), request, now: 3_000 });
  expect(decision).toHaveProperty('settled.0.attempts.0.endedAt', at);
  expect(decision).toHaveProperty('children.0.attempts.0.startedAt', at);
});

it('gives the same item of different jobs different pauses before its retry', () => {
  const table = new Table();
  table.cutNext(1);
  table.save({ attempts: [[table.open[0]!.part, 1, 0]] });
  const part = table.open[0]!;
  const failed = createRequest(part, 1, ['failed']);
  const pauses = Array.from({ length: 100 }, (_, number) => {
    const request = { ...failed, attempt: { ...failed.attempt, job: parseJobId(`job-${number}`) } };
    const decision = decideCommit({ job: { ...table.facts, retryDelayMs: 100_000 }, part, request, now: 0 });
    return decision.outcome === 'committed' ? decision.children[0]!.notBefore! : NaN;
  });
  expect(new Set(pauses.map((ms) => Math.floor(ms / 10_000)))).toEqual(new Set([8, 9, 10, 11]));
});
