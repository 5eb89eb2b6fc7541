import { createHash } from 'node:crypto';
import {
  type CommitReply,
  type CommitRequest,
  type InputKind,
  type JobSpec,
  type OutputRow,
  type PartKind,
  type RequestOf,
  type commitPart,
  type readOutput,
  jobDefaults,
  jobSpecSchema,
  parsePartId,
  formatPartId,
} from '@das/contracts';
import { type JobId, type NodeId, type PartId, parseJobId, parseNodeId } from '@das/kernel';
import type { ResultStore } from '../result-store.js';

/** A new, empty store, and a second instance with the same data. */
export interface StoreHarness {
  readonly store: ResultStore;
  readonly other: ResultStore;
  /** `pass` makes all stored locks, the leases and start times of jobs and the term `ms` older. `forget` deletes locks that were unused for a long time, as the store does periodically. */
  readonly locks: { pass(ms: number): Promise<void>; forget(): Promise<void> };
  close(): Promise<void>;
}

export const node1 = parseNodeId('node-1');
export const node2 = parseNodeId('node-2');
export const none = new Uint8Array();
export const encodeText = (text: string): Uint8Array => new TextEncoder().encode(text);
export const decodeText = (bytes: Uint8Array): string => new TextDecoder().decode(bytes);
export const sha256 = (data: string | Uint8Array): string => createHash('sha256').update(data).digest('hex');
export const createLines = (from: number, to: number, line = (i: number) => `${i}`): string =>
  Array.from({ length: to - from }, (_, i) => `${line(from + i)}\n`).join('');

type Change = Partial<Omit<JobSpec, 'options' | 'functions'>> & {
  options?: Partial<JobSpec['options']>;
  functions?: Partial<JobSpec['functions']>;
};
export const code = 'def map(item): return item\n';
let jobs = 0;

/** Returns a small job. Its items are 0 to 9 by default. */
export function createJobSpec(change: Change = {}): JobSpec {
  const functions = { split: false, map: true, combine: false, reduce: false, gather: false, main: false };
  const input: InputKind = { kind: 'range', from: 0, to: 10 };
  return jobSpecSchema.parse({
    job: parseJobId(`job-${++jobs}`),
    name: 'test',
    language: 'python',
    filename: 'job.py',
    code: sha256(code),
    input,
    params: {},
    contact: node1,
    ...change,
    functions: { ...functions, ...change.functions },
    options: { ...jobDefaults, ...change.options },
  });
}

interface Outcome {
  readonly done?: readonly (readonly [number, number])[];
  readonly failed?: readonly number[];
  readonly unfinished?: readonly (readonly [number, number])[];
  readonly rows?: readonly { row: Omit<OutputRow, 'bytes'>; text: string }[];
  readonly more?: Partial<CommitRequest>;
  readonly node?: NodeId;
}

/** Sends requests to a store as the services do, with one leader. */
export class Scenario {
  #lastEvent = 0;

  term = 0;
  #writeSeq = 0;
  /** The node of each saved attempt. A commit names it by default. */
  readonly #nodes = new Map<string, NodeId>();
  constructor(
    readonly store: ResultStore,
    readonly other: ResultStore,
    readonly locks?: StoreHarness['locks'],
  ) {}

  leaderRef = (term = this.term) => ({ term, leader: node1, writeSeq: this.#writeSeq++ });

  async lead(node = node1): Promise<number> {
    this.term = (await this.store.claimTerm({ node, above: this.term })).term;
    return this.term;
  }

  async create(spec = createJobSpec()): Promise<JobId> {
    await this.store.createJob({ spec, codeText: code }, none);
    return spec.job;
  }

  /** Creates a job, and starts an attempt of a part with all of its items. */
  async start(spec = createJobSpec()): Promise<[JobId, PartId]> {
    const job = await this.create(spec);
    return [job, (await this.assign(job, [0, 10]))[0]!];
  }
  /** Creates a job with its items in one block. */
  async createWithItems(lines: string, items: number, change: Change = {}): Promise<JobId> {
    const spec = createJobSpec({ input: { kind: 'blocks' }, ...change });
    const block = { no: 0, from: 0, to: items, digest: sha256(lines) };
    await this.store.createJob({ spec, codeText: code, items, block }, encodeText(lines));
    return spec.job;
  }

  /**
   * Saves `map` parts, and starts an attempt of each part on `node`. For example, the borders `[0, 4, 10]` create a part with the items 0 to
   * 3, and a part with the items 4 to 9.
   */
  async assign(job: JobId, borders: readonly number[], generation = 1, node = node1): Promise<PartId[]> {
    const parts = borders.slice(1).map((to, i) => formatPartId('map', borders[i] ?? 0, to, 0));
    await this.save(job, { parts, cut: borders.at(-1), attempts: parts.map((p) => [p, 1]) }, generation, node);
    return parts;
  }

  /** Saves a part for the step, and starts an attempt of it. */
  async assignStep(job: JobId, kind: PartKind, generation = 1): Promise<PartId> {
    const part = formatPartId(kind, 0, 1, 0);
    await this.save(job, { parts: [part], attempts: [[part, 1]] }, generation);
    return part;
  }

  save(
    job: JobId,
    acts: {
      parts?: readonly PartId[];
      cut?: number;
      attempts?: readonly (readonly [PartId, number])[];
      ended?: readonly (readonly [PartId, number])[];
    },
    generation = 1,
    node = node1,
    term = this.term,
    store = this.store,
  ) {
    const { parts = [], cut, attempts = [], ended = [] } = acts;
    for (const [part, attempt] of attempts) this.#nodes.set(`${job} ${part} ${attempt}`, node);
    return store.savePlan({
      leaderRef: this.leaderRef(term),
      parts: parts.map((part) => ({ job, generation, ...parseName(part) })),
      cuts: cut === undefined ? [] : [{ job, generation, cut }],
      attempts: attempts.map(([part, attempt]) => ({ job, generation, part, attempt, node })),
      ended: ended.map(([part, attempt]) => ({ job, generation, part, attempt, reason: 'lost' })),
    });
  }

  commitRequest(
    job: JobId,
    part: PartId,
    outcome: Outcome = {},
    attempt = 1,
    generation = 1,
  ): [RequestOf<typeof commitPart>, Uint8Array] {
    const { from, to, kind } = parseName(part);
    const { done = [[from, to]], failed = [], unfinished = [] } = outcome;
    const node = outcome.node ?? this.#nodes.get(`${job} ${part} ${attempt}`) ?? node1;
    const rows = outcome.rows ?? (kind === 'map' ? done.map(([f, t]) => mapRow(f, t)) : []);
    return [
      {
        attempt: { job, generation, part, attempt },
        node,
        busyMs: 10,
        rows: rows.map(({ row, text }) => ({ ...row, bytes: encodeText(text).length })),
        done: done.map(toRange),
        failures: failed.map((item) => ({ item, code: 'SCRIPT_RAISED', message: `item ${item} raised` })),
        unfinished: unfinished.map(toRange),
        ...outcome.more,
      },
      encodeText(rows.map(({ text }) => text).join('')),
    ];
  }

  commit(
    job: JobId,
    part: PartId,
    outcome: Outcome = {},
    attempt = 1,
    generation = 1,
    store = this.store,
  ): Promise<CommitReply> {
    return store.commitPart(...this.commitRequest(job, part, outcome, attempt, generation));
  }

  advance(
    job: JobId,
    to: 'gathering' | 'succeeded' | 'failed',
    parts: readonly PartId[] = [],
    generation = 1,
    store = this.store,
    failed?: number,
  ) {
    const failure = to === 'failed' ? { failure: { code: 'TEST', message: 'failed on purpose' } } : {};
    const made = parts.map((part) => ({ job, generation, ...parseName(part) }));
    return store.advanceJob({ leaderRef: this.leaderRef(), job, generation, to, parts: made, failed, ...failure });
  }

  /** Reads the complete output page by page. */
  async readOutput(job: JobId, ask: Partial<RequestOf<typeof readOutput>> = {}): Promise<string> {
    const pieces: string[] = [];
    let after = ask.after;
    for (let page = 0; page < 100; page++) {
      const { body, raw } = await this.store.readOutput({
        job,
        kind: 'map',
        bucket: 0,
        skipFailed: false,
        ...ask,
        ...(after && { after }),
      });
      pieces.push(decodeText(raw));
      const last = body.rows.at(-1);
      if (!body.more || !last) return pieces.join('');
      after = { from: last.from, seq: last.seq, ...(last.commit !== undefined && { commit: last.commit }) };
    }
    throw new Error('the output does not end');
  }

  async readCounts(job: JobId) {
    return (await this.store.getJob({ job })).counts;
  }

  /** Returns the IDs of the open parts. */
  async open(job: JobId, generation = 1): Promise<PartId[]> {
    return (await this.store.loadParts({ job, generation })).parts.map(({ part }) => part);
  }

  /**
   * Returns the events that the jobs have got since the last call, in order: the state and generation of each `state` event, and the names
   * of all other events.
   */
  async drainEvents(): Promise<string[]> {
    const { jobs } = await this.store.listJobs({ limit: 100 });
    const read = jobs.map(({ spec: { job } }) => this.store.readEvents({ job, after: this.#lastEvent, limit: 1_000 }));
    const rows = (await Promise.all(read)).flatMap(({ events }) => events).sort((a, b) => a.seq - b.seq);
    this.#lastEvent = rows.at(-1)?.seq ?? this.#lastEvent;
    return rows.map(({ event }) => (event.event === 'state' ? `${event.state} ${event.generation}` : event.event));
  }
}

/** Starts a new, empty store for one test. */
export type NewScenario = () => Promise<Scenario>;

/** Returns an output row of a `map` part. By default, it has one line per item, which contains the number of the item. */
export const mapRow = (from: number, to: number, text = createLines(from, to), seq = 0) => ({
  row: { kind: 'map' as const, bucket: 0, from, to, seq },
  text,
});

const toRange = ([from, to]: readonly [number, number]) => ({ from, to });

function parseName(part: PartId) {
  const name = parsePartId(part);
  if (!name) throw new RangeError(`not a part ID: ${part}`);
  return { part, ...name };
}
