import type { BlockHead, ItemEnding, OutputStream, Range } from '@das/contracts';
import type { Exit } from '@das/sandbox';
import type { ScriptFailure } from '../core/failures.js';

/**
 * A page of input as JSON lines. For `map`, `count` is the number of items in the page. For a step, all lines belong to one bucket, and
 * `source` is the number of this bucket.
 */
export interface Page {
  readonly count: number;
  readonly source: number;
  readonly raw: Uint8Array;
}
/**
 * Returns the next page, or undefined after the last one. The caller can stop before the last page. If the pages of a `map` part end before
 * the last item of the part, the remaining items are returned to the leader.
 */
export type Pages = () => Promise<Page | undefined>;

/** Describes how a worker runs several items of a part at once. It still reports them in order. */
export interface Overlap {
  /** Maximum number of items that run. */
  readonly runningMax: number;
  /** Maximum number of items that have started and are not reported. */
  readonly startedMax: number;
  /** Time without progress after which one item fails with ITEM_TIMEOUT (ms). The executor cannot see the progress of each item. */
  readonly timeoutMs?: number | undefined;
  /** Run time after which one item fails with ITEM_LIMIT (ms). */
  readonly wallMs?: number | undefined;
}

/** The files of a part of a local command (ADR 26). In the worker, python/das_worker/journal.py uses them. */
export interface WorkerJournal {
  readonly path: string;
  /** The worker starts items only while this file exists and is empty. */
  readonly stopFile: string;
  /** The file with the results of the items that have finished in earlier attempts. */
  readonly replay?: string | undefined;
  /** Other machines read the journal, so the worker flushes each record. */
  readonly isShared: boolean;
}

interface WorkBase {
  /** A shared worker runs the parts of several jobs. */
  readonly job: string;
  /** The option `context` of the job. */
  readonly context?: Readonly<Record<string, unknown>> | undefined;
  readonly part: string;
  readonly range: Range;
  readonly attempt: number;
  /** The items may have run before. */
  readonly isRepeat?: boolean | undefined;
  readonly traceparent?: string | undefined;
}
/** The work of one part. If `buckets` is greater than 0, `map` yields pairs for `reduce`. */
export type Work =
  | (WorkBase & {
      readonly kind: 'map';
      readonly buckets: number;
      /**
       * The items are either integers or JSON lines. For integers, the value of an item is `base` plus the number of the item. JSON lines
       * arrive in pages.
       */
      readonly items: { readonly base: number } | { readonly pages: Pages };
      /** Time after which the worker stops between two items and returns the remaining ones (ms). */
      readonly runMs?: number | undefined;
      /** The worker then records each outcome before it goes on, and runs no item twice to find the cause of a failure. */
      readonly mayHaveEffects?: boolean | undefined;
      readonly overlap?: Overlap | undefined;
      /** Set if one call of `map` gets an array of up to this many items. `overlap` and `startsAhead` then count calls. */
      readonly batchSize?: number | undefined;
      readonly journal?: WorkerJournal | undefined;
      /** The first of the numbers that the running items of a command get as {%}. @default 1 */
      readonly jobSlot?: number | undefined;
      /** The part ends after its first failed item, so that the leader learns of it before another item starts. */
      readonly endsAtFailure?: boolean | undefined;
      /** Set if each item needs a {@link StartPermit}: the number of permits for which the worker may wait at the same time. */
      readonly startsAhead?: number | undefined;
    })
  | (WorkBase & {
      readonly kind: 'split';
      readonly readStored: () => Promise<readonly BlockHead[] | undefined>;
      /** For a sample: number of items after which `split` ends. */
      readonly itemsMax?: number | undefined;
    })
  | (WorkBase & { readonly kind: 'reduce'; readonly pages: Pages })
  | (WorkBase & {
      readonly kind: 'gather';
      readonly pages: Pages;
      /**
       * `merge`: the script has no `gather`, so the results of all buckets are merged in key order. `keyed`: the lines come from `reduce`
       * and contain keys.
       */
      readonly merge: boolean;
      readonly keyed: boolean;
    })
  /** `pages`: the standard input of a command that runs once. */
  | (WorkBase & { readonly kind: 'main'; readonly pages?: Pages | undefined });

/** A request of a script for one of its locks. A script can send it while its part runs. */
export type ScriptLockRequest =
  | { readonly op: 'acquire'; readonly name: string; readonly ttlMs: number; readonly waitMs: number }
  | { readonly op: 'renew'; readonly name: string; readonly fence: number; readonly ttlMs: number }
  | { readonly op: 'release'; readonly name: string; readonly fence?: number | undefined };

/** The reply to the request for a lock: the fencing token, or the reason why the script does not have the lock. */
export type ScriptLockReply =
  | { readonly fence: number }
  | { readonly refusal: 'timeout' | 'lost' | 'over'; readonly reason: string }
  | { readonly released: true };

/** A request of a script for an object: `open` copies it to a file, `store` stores the bytes that `item` has sent before. */
export type ScriptObjectRequest =
  | { readonly op: 'open'; readonly sha256: string }
  | { readonly op: 'store'; readonly item?: number | undefined };

export type ScriptObjectReply =
  | { readonly path: string }
  | { readonly sha256: string }
  | { readonly refusal: 'object'; readonly reason: string };

/** Lets one item start until `untilMs` (ms since 1970). A worker that is later requests another permit. */
export interface StartPermit {
  readonly untilMs: number;
}

/**
 * Receives the output of a part in item order. If a method returns a promise, the worker is paused until the promise resolves. If the
 * promise rejects, the run ends with that error.
 */
export interface WorkSink {
  /** Receives the results of the next `items` items, one line each. */
  addResults(items: number, lines: Uint8Array): void | Promise<void>;
  /** Receives the pairs of the next `items` items, by bucket. */
  addPairs(
    items: number,
    buckets: ReadonlyArray<{ readonly bucket: number; readonly lines: Uint8Array }>,
  ): void | Promise<void>;
  /** Receives bytes that the command of an item has written, and may free them. Items that run at once take turns. */
  addOutput(item: number, stream: OutputStream, bytes: Uint8Array): void | Promise<void>;
  /** Receives the success of the next item of a command. Its result is its output. */
  addSuccess(ending: ItemEnding): void | Promise<void>;
  /** Receives the failure of the next item. */
  addFailure(item: number, failure: ScriptFailure): void | Promise<void>;
  /** Receives lines of the result of a step. */
  addLines(lines: Uint8Array): void | Promise<void>;
  /**
   * Receives the next block of `split`. Resolves when the block is stored. Until then, the worker sends only a limited number of further
   * blocks.
   */
  addBlock(head: BlockHead, lines: Uint8Array): Promise<void>;
  /**
   * Handles a request for a lock. The script waits for the reply. It does not wait after a `release` request, or if it has cancelled the
   * wait.
   */
  lock(call: ScriptLockRequest): Promise<ScriptLockReply>;
  /** Resolves when the rate of the job lets one more item start. */
  waitForStart(): Promise<StartPermit>;
  /** Receives the next bytes of an object that the script stores. */
  addBytes(bytes: Uint8Array): Promise<void>;
  /** Handles a request for an object. The script waits for the reply. */
  requestObject(call: ScriptObjectRequest): Promise<ScriptObjectReply>;
}

/** The outcome of a run. */
export type RunResult =
  /**
   * The run has finished. Items without a result are returned to the leader. `items` is the number of items that `split` yielded. For other
   * steps, it is the number of lines in the result, and for `map` it is 0. `left` is the name of a file that the script has written
   * outside of the output folder. `isSpent`: an item that was given up possibly still runs, so the caller must kill the worker.
   */
  | { readonly kind: 'ended'; readonly items: number; readonly left?: string; readonly isSpent?: boolean }
  /** A step failed. */
  | { readonly kind: 'failed'; readonly failure: ScriptFailure; readonly isSpent?: boolean }
  /** The part would fail on every node, for example because the script lacks a function that the part needs. */
  | { readonly kind: 'fatal'; readonly failure: ScriptFailure }
  /** `split` has yielded other items than in an earlier attempt. */
  | { readonly kind: 'differs'; readonly reason: string }
  /** The process has exited. */
  | { readonly kind: 'gone'; readonly exit: Exit };
