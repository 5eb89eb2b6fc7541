import type { LeaderRef, JobSpec } from '@das/contracts';
import { type DurationMs, type PartId, toEpochMs, parseNodeId } from '@das/kernel';
import { createEmptyData } from '@das/store-core/testing';
import { type DirectedScenario, expectThat, createSpec } from './directed.js';
import { encodeText } from '../script.js';
import {
  type StoreRequest,
  type OperationName,
  type Operations,
  type Reply,
  operations,
} from '../cluster/operations.js';
import type { Mutation } from '../cluster/mutation.js';
import { codeText } from '../workload.js';

const none = new Uint8Array();
const node = parseNodeId('n1');
const run = { name: 'map:0-10' as PartId, from: 0, to: 10 };

/** A store with a leader of term 1. The test sends the requests. */
class StoreHarness {
  readonly #data = createEmptyData();
  readonly #operations: Operations;
  readonly job;
  writeSeq = 0;

  constructor(mutation: Mutation, spec: JobSpec = createSpec()) {
    this.#operations = mutation.wrapOperations?.(operations, this.#data) ?? operations;
    this.job = spec.job;
    this.ask('claimTerm', { node, above: 0 });
    this.ask('createJob', { spec, codeText, ...(spec.input.kind === 'range' ? { items: 10 } : {}) });
  }
  ask<K extends OperationName>(op: K, request: StoreRequest<K>, raw: Uint8Array = none): Reply<K> {
    const now = () => toEpochMs(0);
    const clock = {
      now,
      monotonic: () => 0 as DurationMs,
      callAfter: () => () => undefined,
      callEvery: () => () => undefined,
    };
    return this.#operations[op]({ data: this.#data, clock }, request, raw).reply;
  }
  get act(): LeaderRef {
    return { term: 1, leader: node, writeSeq: (this.writeSeq += 1) };
  }
  createPart(part: string, kind: 'map' | 'split', from: number, to: number) {
    return { job: this.job, generation: 1, part: part as PartId, kind, from, to, tries: 0 };
  }
  /** Saves the first part and an attempt of it. */
  start(): Reply<'savePlan'> {
    return this.ask('savePlan', {
      leaderRef: this.act,
      parts: [this.createPart(run.name, 'map', run.from, run.to)],
      cuts: [{ job: this.job, generation: 1, cut: run.to }],
      attempts: [{ job: this.job, generation: 1, part: run.name, attempt: 1, node }],
      ended: [],
    });
  }
  end(): Reply<'savePlan'> {
    const ended = [{ job: this.job, generation: 1, part: run.name, attempt: 1, reason: 'requested by the test' }];
    return this.ask('savePlan', { leaderRef: this.act, parts: [], cuts: [], attempts: [], ended });
  }
  commit(): Reply<'commitPart'> {
    const { name: part, from, to } = run;
    const outcome = { done: [{ from, to }], failures: [], unfinished: [], rows: [], busyMs: 1 };
    return this.ask('commitPart', { attempt: { job: this.job, generation: 1, part, attempt: 1 }, node, ...outcome });
  }
  advance(to: 'succeeded' | 'failed', { term = 1, unlessDone = false } = {}): Reply<'advanceJob'> {
    return this.ask('advanceJob', {
      unlessDone,
      leaderRef: { ...this.act, term },
      job: this.job,
      generation: 1,
      to,
      parts: [],
      failed: 0,
    });
  }
  claimTerm(): void {
    this.ask('claimTerm', { node: parseNodeId('n2'), above: 1 });
  }
  /** Starts an attempt of `split` and stores its first block. Returns this attempt. */
  startSplit(): StoreRequest<'appendBlock'>['attempt'] {
    const ref = { job: this.job, generation: 1, part: 'split:0-1' as PartId, attempt: 1 };
    const parts = [this.createPart('split:0-1', 'split', 0, 1)];
    this.ask('savePlan', { leaderRef: this.act, parts, cuts: [], attempts: [{ ...ref, node }], ended: [] });
    this.append(ref, '"a"\n');
    return ref;
  }
  append(attempt: StoreRequest<'appendBlock'>['attempt'], text: '"a"\n' | '"b"\n'): Reply<'appendBlock'> {
    const block = { no: 0, from: 0, to: 1, digest: digests[text] };
    return this.ask('appendBlock', { job: this.job, generation: 1, block, attempt }, encodeText(text));
  }
}

/** SHA-256 of the stored texts, by text. */
const digests = {
  '"a"\n': 'ee195db0cd14979ece92e4ac42d91fef87d1ee254f8df170907cd674dab12d44',
  '"b"\n': 'c531b3dea7338c636959fdcd858e87d848fddc3601ee3d4851536fe72fc75824',
};

export const advanceOfALowerTerm: DirectedScenario = (mutation) => {
  const store = new StoreHarness(mutation);
  store.claimTerm();
  expectThat(store.advance('failed').outcome === 'staleTerm', 'a leader of an earlier term advances a job');
};
export const commitAfterTheEnd: DirectedScenario = (mutation) => {
  const store = new StoreHarness(mutation);
  store.start();
  store.advance('failed');
  expectThat(store.commit().outcome === 'jobEnded', 'a part of an ended job is committed');
};
export const commitEndedAttempt: DirectedScenario = (mutation) => {
  const store = new StoreHarness(mutation);
  store.start();
  store.end();
  expectThat(store.commit().outcome === 'staleAttempt', 'an ended attempt commits');
};
export const advanceEndedJob: DirectedScenario = (mutation) => {
  const store = new StoreHarness(mutation);
  store.ask('cancelJob', { job: store.job, reason: 'no longer needed' });
  expectThat(store.advance('failed').outcome === 'jobEnded', 'an ended job advances');
};
export const openPartsAreLeft: DirectedScenario = (mutation) => {
  const store = new StoreHarness(mutation);
  store.start();
  expectThat(store.advance('succeeded').outcome === 'partsOpen', 'a job succeeds with open parts');
};
export const endEarlyAfterASuccess: DirectedScenario = (mutation) => {
  const store = new StoreHarness(mutation);
  store.start();
  store.commit();
  const { outcome } = store.advance('failed', { unlessDone: true });
  expectThat(outcome === 'partsOpen', 'a job ends early although an item has succeeded');
};
export const savePartsWithGap: DirectedScenario = (mutation) => {
  const store = new StoreHarness(mutation);
  store.ask('savePlan', {
    leaderRef: store.act,
    parts: [store.createPart('map:3-7', 'map', 3, 7)],
    cuts: [],
    attempts: [],
    ended: [],
  });
  const { parts } = store.ask('loadParts', { job: store.job, generation: 1 });
  expectThat(parts.length === 0, 'parts with a gap are accepted');
};
const splitSpec = (): JobSpec =>
  createSpec({ input: { kind: 'split' }, functions: { ...createSpec().functions, split: true } });

export const advanceIncompleteJob: DirectedScenario = (mutation) => {
  const store = new StoreHarness(mutation, splitSpec());
  expectThat(store.advance('succeeded').outcome === 'partsOpen', 'a job succeeds before its input is complete');
};
export const splitYieldsOthers: DirectedScenario = (mutation) => {
  const store = new StoreHarness(mutation, splitSpec());
  const attempt = store.startSplit();
  expectThat(store.append(attempt, '"b"\n').outcome === 'different', 'different items are accepted as equal');
};
export const commitOfAnEarlierGeneration: DirectedScenario = (mutation) => {
  const store = new StoreHarness(mutation, splitSpec());
  const attempt = store.startSplit();
  if (attempt === undefined) return;
  store.ask('restartSplit', { attempt, reason: 'other items' });
  const parts = [{ ...store.createPart('split:0-1', 'split', 0, 1), generation: 2 }];
  const attempts = [{ ...attempt, generation: 2, node }];
  store.ask('savePlan', { leaderRef: store.act, parts, cuts: [], attempts, ended: [] });
  const outcome = { done: [{ from: 0, to: 1 }], failures: [], unfinished: [], rows: [], busyMs: 1 };
  const reply = store.ask('commitPart', { attempt, node, ...outcome, sealed: { items: 0 } });
  expectThat(reply.outcome === 'staleAttempt', 'a commit of an earlier generation is accepted');
};
