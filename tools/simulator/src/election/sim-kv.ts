import type { KvRequest, KvResult, ElectionEvent } from '@das/election';
import type { LeaseRecord } from '@das/election/internal';
import type { Links } from './links.js';
import type { Asker } from './sim-store.js';
import type { VirtualTime } from './virtual-time.js';
import type { Mutation } from './cluster-options.js';

/** Timeout of a request (ms). */
const answerMs = 300;
/** Maximum delay of a request that arrives after its timeout (ms). */
const lateMaxMs = 3_000;
/** Share of requests that arrive after their timeout. */
const lateShare = 0.02;
/** Maximum number of writes that a crash of the server can lose. */
const tailMax = 8;

interface Bucket {
  readonly rev: number;
  readonly record: { readonly record: LeaseRecord; readonly rev: number } | undefined;
  readonly counter: { readonly round: number; readonly rev: number } | undefined;
}
const emptyBucket: Bucket = { rev: 0, record: undefined, counter: undefined };

/**
 * A key-value bucket with the same revisions as in JetStream. Its links lose and delay messages. It can be unavailable, and can lose its
 * newest writes or all data.
 */
export class SimKv {
  away = false;
  #bucket = emptyBucket;
  #history: Bucket[] = [];

  constructor(
    private readonly time: VirtualTime,
    private readonly links: Links,
    private readonly mutation: Mutation,
    private readonly answer: (to: Asker, event: ElectionEvent) => void,
    private readonly changed: () => void,
  ) {}

  ask(asker: Asker, id: number, ask: KvRequest): void {
    let replied = false;
    const reply = (result: KvResult): void => {
      if (replied) return;
      replied = true;
      this.answer(asker, { kind: 'kvReplied', id, result });
    };
    this.time.runAfter(answerMs, () => reply({ kind: 'failed' }));
    const extraDelayMs = this.links.decideAtRandom(lateShare) ? this.links.pickNumber(lateMaxMs) : 0;
    this.time.runAfter(this.links.chooseDelay() + extraDelayMs, () => {
      if (this.away || this.links.isCut(asker.name, 'kv') || this.links.isMessageLost()) return;
      const result = this.#execute(ask);
      if (this.links.isMessageLost()) return;
      this.time.runAfter(this.links.chooseDelay(), () => reply(result));
    });
  }

  /** Simulates a restart after a power failure. The newest writes are lost, and later writes reuse their revision numbers. */
  loseTail(): void {
    const back = 1 + Math.floor(this.links.pickNumber(tailMax));
    const at = Math.max(0, this.#history.length - back);
    this.#bucket = this.#history[at] ?? this.#bucket;
    this.#history = this.#history.slice(0, at);
  }
  lose(): void {
    this.#bucket = emptyBucket;
    this.#history = [];
  }

  #execute(ask: KvRequest): KvResult {
    const { record, counter } = this.#bucket;
    switch (ask.op) {
      case 'readRecord':
        return { kind: 'record', entry: record };
      case 'readCounter':
        return { kind: 'counter', entry: counter };
      case 'writeRecord':
        return this.#write(ask.rev, record?.rev, (rev) => ({ record: { record: ask.record, rev } }));
      case 'writeCounter':
        return this.#write(ask.rev, counter?.rev, (rev) => ({ counter: { round: ask.round, rev } }));
    }
  }

  #write(expected: number, actual: number | undefined, change: (rev: number) => Partial<Bucket>): KvResult {
    if (expected !== (actual ?? 0) && this.mutation.putInsteadOfCas !== true) return { kind: 'conflict' };
    this.#history = [...this.#history, this.#bucket].slice(-tailMax);
    const rev = this.#bucket.rev + 1;
    this.#bucket = { ...this.#bucket, ...change(rev), rev };
    this.changed();
    return { kind: 'written', rev };
  }
}
