import type { RunResult, WorkSink } from './work.js';

/** One item of a `map` part, which runs next to the items of other jobs. */
export interface PlacedWork {
  readonly job: string;
  readonly context?: Readonly<Record<string, unknown>> | undefined;
  readonly part: string;
  readonly attempt: number;
  readonly isRepeat?: boolean | undefined;
  readonly traceparent?: string | undefined;
  /** The number of the item in its job. */
  readonly from: number;
  /** The item as a line of JSON, with its line break. Without it, the item is the integer `base + from`. */
  readonly line?: string | undefined;
  readonly base?: number | undefined;
  /** Maximum number of items that the worker gets at once. */
  readonly runningMax: number;
  /** The item waits for `WorkSink.waitForStart`. */
  readonly needsStart?: boolean | undefined;
  /** Time without progress after which the item fails with ITEM_TIMEOUT (ms). */
  readonly timeoutMs?: number | undefined;
  /** Run time after which the item fails with ITEM_LIMIT (ms). */
  readonly wallMs?: number | undefined;
}

type PrintListener = (stream: 'stdout' | 'stderr', bytes: Buffer) => void;

/** Receives the outcome and the requests of one item, and what it prints. */
export interface PlacedSink {
  readonly sink: WorkSink;
  readonly onPrint: PrintListener;
}

export interface PlacedRun {
  readonly id: number;
  /**
   * `ended` without an outcome in the sink: the item was cancelled, or the worker has declined it because it ends or is bound to another
   * job. Rejects with the errors of the sink. The item possibly still runs then.
   */
  readonly end: Promise<RunResult>;
}

/** The places of a worker that has loaded its script. It must run no part until all of their items have ended. */
export interface Places {
  /** True if the script keeps the values of its job in global variables, so that only the items of one job can overlap. */
  readonly isBound: boolean;
  /** Must be called before the first item, and after each part. `onPrint` gets what items print after their end. */
  open(onPrint: PrintListener): void;
  /** Items that are added in one turn of the event loop reach the worker in one write. */
  run(work: PlacedWork, target: PlacedSink): PlacedRun;
  /** Also works after the worker has exited. */
  hasBegun(id: number): boolean;
  /** Ends the run of an item and aborts its `das.signal`. Its code can continue, so the caller must stop the worker after its other items. */
  cancel(id: number): void;
  /** Delivers the outcomes that a blocked worker has recorded, but could not send. */
  collect(): void;
}
