import type { Command, LaunchContext, LaunchedProcess } from '@das/sandbox';
import type { ScriptFailure } from '../core/failures.js';
import type { Places } from './places.js';
import type { Inspection, ScriptJob, ScriptText } from './script.js';
import type { RunResult, Work, WorkSink } from './work.js';

/** One kind of worker: a process that loads a script and runs parts of its job. The pools decide which runtime is used for a language. */
export interface Runtime {
  /** Returns the command that starts a worker before its job is known. */
  createCommand(place: LaunchContext): Command;
  /** Connects to a started worker. */
  attach(process: LaunchedProcess, place: LaunchContext, stateFile: WorkerStateFile): RuntimeWorker;
}

/** State that a worker and the executor share through a file. */
export interface WorkerStateFile {
  /** Returns the position that the worker has last written. Also works after the worker has exited. */
  readPosition(): WorkerPosition;
  /** Returns the outcomes that the worker has recorded. Must be called before {@link close}. */
  readRecords(): Buffer;
  /** Forgets the position and the records of the last part. The worker must be idle. */
  reset(): void;
  requestStop(stage: StopStage): void;
  /** Like the stage `finish`, until the next {@link reset}. */
  haltPart(): void;
  /** See {@link RuntimeWorker.setLease}. */
  setLease(untilMs: number): void;
  readonly mailbox: Mailbox;
  close(): Promise<void>;
}

/** Carries questions to a thread of the worker, which replies even while the script is busy. */
export interface Mailbox {
  /** Replaces the previous question. Does nothing after the worker has exited. */
  post(question: Uint8Array): void;
  /** Returns the last reply, which the rest of a longer one can follow. The script can forge it. */
  read(): string;
}

export interface WorkerPosition {
  readonly item: number | undefined;
  /** Increases whenever the script makes progress without starting a new item. */
  readonly counter: number;
  /** Set if the worker runs several items at once, or if its code reads items in advance: the end of the items that it has started. `item` is then the oldest one. */
  readonly startedUpTo?: number | undefined;
}

/** A worker process. It handles one request at a time. */
export interface RuntimeWorker {
  /** Resolves when the worker can load a script. Rejects with WorkerExitedError. */
  readonly ready: Promise<void>;
  /** The version of its interpreter, such as `3.11.2`. Set when a Python worker is ready. */
  readonly python?: string | undefined;
  /** Set if the exit handlers of a script run in every kind of job: the time that they get after the channel is closed (ms). */
  readonly exitMs?: number | undefined;
  /** True if the worker must get no further part: its script has asked to exit or has left an error uncaught, or a stop was requested. */
  readonly isEnding?: boolean;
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
  /**
   * Runs a part. If the worker dies or the run is cut, the sink also gets the outcomes that the worker has recorded. Rejects only with errors of
   * the caller's sink, or with an error of its pages before the first outcome. After a rejection, the worker cannot be used again.
   */
  run(work: Work, sink: WorkSink): Promise<RunResult>;
  /** Runs single items of several jobs at once, instead of a part. */
  readonly places: Places;
  readPosition(): WorkerPosition;
  /** Returns the end of the items of the last `map` part that may have begun. Its run must have ended. */
  readBegunEnd(): number;
  /** Lets no further item of the current part start. {@link readPosition} then shows each item that can still start. */
  haltPart(): void;
  /**
   * Ends the time slice of the current part at this time (ms since 1970), unless another call follows. So the worker starts no further
   * item if the executor stalls.
   */
  setLease(untilMs: number): void;
  /** Returns the outcomes that the worker has recorded. It has possibly sent them since. */
  readRecords(): Buffer;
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
