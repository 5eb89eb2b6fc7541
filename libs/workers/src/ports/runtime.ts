import type {
  BlockHead,
  CommandSpec,
  FieldUse,
  Functions,
  InspectedParams,
  ItemEnding,
  Language,
  OutputStream,
  Range,
} from '@das/contracts';
import type { EffectiveLimits } from '../core/effective-limits.js';
import type { Exit, Command, LaunchedProcess, LaunchContext } from '@das/sandbox';
import type { ScriptFailure } from '../core/failures.js';

/** One kind of worker: a process that loads a script and runs parts of its job. The pools decide which runtime is used for a language. */
export interface Runtime {
  readonly language: string;
  /** Returns the command that starts a worker before its job is known. */
  createCommand(place: LaunchContext): Command;
  /**
   * Creates the file through which the worker and the executor share state. The executor calls this before the worker starts.
   * @throws the system error; no file is left open.
   */
  createStateFile(place: LaunchContext): Promise<WorkerStateFile>;
  /** Connects to a started worker. */
  attach(process: LaunchedProcess, place: LaunchContext, stateFile: WorkerStateFile): RuntimeWorker;
}

/** State that a worker and the executor share through a file. */
export interface WorkerStateFile {
  /** Returns the position that the worker has last written. Also works after the worker has exited. */
  readPosition(): WorkerPosition;
  requestStop(stage: StopStage): void;
  readonly mailbox: Mailbox;
  close(): Promise<void>;
}

/** Carries questions to a thread of the worker, which replies even while the script is busy. */
export interface Mailbox {
  /** Replaces the previous question, and deletes the replies. Does nothing after the worker has exited. */
  post(question: Uint8Array): void;
  /** Returns the beginning of all that the worker has written since the last question. The script can forge it. */
  read(): string;
}

export interface WorkerPosition {
  readonly item: number | undefined;
  /** Increases whenever the script makes progress without starting a new item. */
  readonly counter: number;
  /** Set if the worker runs several items at once, or if its code reads items in advance: the end of the items that it has started. `item` is then the oldest one. */
  readonly startedUpTo?: number | undefined;
}

/** A script as the user submitted it. */
export interface ScriptText {
  readonly language: Language;
  readonly filename: string;
  /** The source text. */
  readonly text: string;
  /** For an inspection in place: the real folder of the script, whose modules can define its functions. */
  readonly codeFolder?: string | undefined;
}

/** Where a job in place runs. */
export interface WorkerWorkspace {
  /** The files are a copy. A part of a command then ends only after all processes of its items, because they can still write. */
  readonly isCopy?: boolean | undefined;
  /** The working directory. */
  readonly folder: string;
  /** The real folder of the script or program. Omitted for other commands, and for a bundle. */
  readonly codeFolder?: string | undefined;
  /** Replaces `sys.path`. */
  readonly modulePath?: readonly string[] | undefined;
  /** For a command: its complete environment. A script has got its variables at the start of its interpreter. */
  readonly variables?: Readonly<Record<string, string>> | undefined;
}

/** A script and the job that uses it. */
export interface ScriptJob extends ScriptText {
  readonly job: string;
  readonly node: string;
  /**
   * For a bundle: the folder where the worker finds the files of the bundle, including `filename`. The folder is read-only, and exists
   * until the worker has ended. Omitted if the script is a single file.
   */
  readonly folder?: string | undefined;
  /** The folder with the packages that were installed for the job. */
  readonly packages?: string | undefined;
  /** If the items of the job are files: the folder where the worker finds the file of item N as `N/<base name>`. */
  readonly files?: string | undefined;
  /** The folder for the files that the script writes, if the job returns them. Each item uses the subfolder with its number. */
  readonly output?: string | undefined;
  readonly params: Readonly<Record<string, unknown>>;
  /** Variables that the worker sets before it loads the script. They travel over its channel, so no other process sees them. */
  readonly env?: Readonly<Record<string, string>> | undefined;
  /** Omitted for a sandbox job. */
  readonly workspace?: WorkerWorkspace | undefined;
  /** Replaces the umask of the worker, with which new files are private. */
  readonly umask?: number | undefined;
  /** If true, an item whose result contains NaN or infinite numbers fails. By default, these numbers are replaced by null. */
  readonly strictJson?: boolean | undefined;
  /**
   * The original JSON text of `params`, for languages with unlimited integers. Set only if `params` contains integers that JavaScript had
   * to round.
   */
  readonly exactParams?: string | undefined;
  /** Describes how to run the text if the text is a command. */
  readonly command?: CommandSpec | undefined;
  /** The fields of the items that the command uses as placeholders. */
  readonly fields?: readonly string[] | undefined;
  /** The limits of the job. Omitted if only the limits of the node apply. */
  readonly limits?: EffectiveLimits | undefined;
}

export interface ScriptSyntaxError {
  /** The file with the error. Omitted if the error is in the script itself, and not in another file of the bundle. */
  readonly file?: string | undefined;
  readonly line: number;
  readonly column: number;
  readonly text: string;
  readonly message: string;
}
export interface Inspection {
  readonly functions?: Functions | undefined;
  readonly fault?: ScriptSyntaxError | undefined;
  /** The value of the script's constant `PARAMS`, and the line that defines it. */
  readonly params?: InspectedParams | undefined;
  /** Messages for the user about valid code that possibly does not do what the user expects. */
  readonly notes?: readonly string[] | undefined;
  /** For shell text: its names in braces. */
  readonly fieldUses?: readonly FieldUse[] | undefined;
}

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
  /** Maximum number of failures that the worker reports. */
  readonly failuresMax: number;
  /** Time without progress after which one item fails with ITEM_TIMEOUT (ms). The executor cannot see the progress of each item. */
  readonly timeoutMs?: number | undefined;
  /** Run time after which one item fails with ITEM_LIMIT (ms). */
  readonly wallMs?: number | undefined;
}

/** The files of a part of a command in place (ADR 102). In the worker, python/das_worker/journal.py uses them. */
export interface WorkerJournal {
  readonly path: string;
  /** The worker starts items only while this file exists and is empty. */
  readonly fence: string;
  /** The file with the results of the items that have finished in earlier attempts. */
  readonly replay?: string | undefined;
  /** Other machines read the journal, so the worker flushes each record. */
  readonly isShared: boolean;
}

interface WorkBase {
  readonly part: string;
  readonly range: Range;
  readonly attempt: number;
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
      readonly overlap?: Overlap | undefined;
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
      /** For a trial: number of items after which `split` ends. */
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
  /** Receives bytes that the command of an item has written. Items that run at once take turns. */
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
  | { readonly kind: 'failed'; readonly failure: ScriptFailure }
  /** The part would fail on every node, for example because the script lacks a function that the part needs. */
  | { readonly kind: 'fatal'; readonly failure: ScriptFailure }
  /** `split` has yielded other items than in an earlier attempt. */
  | { readonly kind: 'differs'; readonly reason: string }
  /** The process has exited. */
  | { readonly kind: 'gone'; readonly exit: Exit };

/** A worker process. It handles one request at a time. */
export interface RuntimeWorker {
  /** Resolves when the worker can load a script. Rejects with WorkerExitedError. */
  readonly ready: Promise<void>;
  /** The version of its interpreter, such as `3.11.2`. Set when a Python worker is ready. */
  readonly python?: string | undefined;
  /**
   * Parses a script without running it. `folder`: the folder of the script's bundle, whose other files are also checked.
   * Rejects with WorkerExitedError if the worker has exited, or if it was killed because its reply was invalid.
   */
  inspect(code: ScriptText, folder?: string): Promise<Inspection>;
  /**
   * Loads the script of the worker's job. Can be called only once. Resolves with the failure if the import failed. Rejects in the same
   * cases as {@link inspect}.
   */
  load(script: ScriptJob): Promise<ScriptFailure | undefined>;
  /** Runs a part. Rejects only with errors of the caller's sink or pages. After a rejection, the worker cannot be used again. */
  run(work: Work, sink: WorkSink): Promise<RunResult>;
  readPosition(): WorkerPosition;
  /** Reaches even code that never returns to the event loop. A worker gets no further part afterwards. */
  requestStop(stage: StopStage): void;
  /** Ends the current run with the output that has arrived, although the worker continues. */
  cutRun(): void;
  /**
   * True while the worker waits for the executor: for items, for the sink, for a block to be stored, a lock or a start. During this time, the
   * timeout for missing progress does not apply.
   */
  readonly waitsForUs: boolean;
}

/**
 * The stages in which a worker is stopped. Each includes the earlier ones.
 * - `finish`: the worker starts no further item.
 * - `report`: a worker that runs several items at once gives up the running ones, so that it can report those after them.
 * - `cancel`: `das.cancelled()` returns true, so later results do not count. The caller must also send SIGTERM.
 */
export const stopStages = ['finish', 'report', 'cancel'] as const;
export type StopStage = (typeof stopStages)[number];
