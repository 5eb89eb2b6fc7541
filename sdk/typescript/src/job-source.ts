import type { JobEvent, JobOutcome, JobView } from '@das/contracts';
import type { CodeFacts } from './hints.js';
import type { LogLine, Settled, StartTime } from './types.js';

/** A wait for the end of a job, whose caller needs no events. */
export interface TurnRequest {
  /** Follows the events of the job, and resolves when it has ended. */
  readonly follow: () => Promise<JobView>;
  /** A batch brings a small result with the end, so it is worth a try even if `follow` could start at once. */
  readonly wantsResult: boolean;
  readonly signal: AbortSignal;
}

/** The job behind a handle. It runs in the cluster, or in this process for a test. */
export interface JobSource {
  readonly id: string;
  readonly facts: CodeFacts;
  read(signal: AbortSignal): Promise<JobView>;
  /** Calls `onEvent` for the past and the future events of the job. Resolves with the ended job. */
  follow(onEvent: (event: JobEvent) => void, signal: AbortSignal): Promise<JobView>;
  followLog(onLog: (line: string) => void, signal: AbortSignal): Promise<void>;
  readLog(signal: AbortSignal): AsyncIterable<LogLine>;
  cancel(signal: AbortSignal): Promise<JobView>;
  resume(signal: AbortSignal): Promise<JobView>;
  reschedule(start: StartTime, signal: AbortSignal): Promise<JobView>;
  /** Returns the new job. `key` is its idempotency key. */
  retry(key: string | undefined, signal: AbortSignal): Promise<JobSource>;
  /** Resolves like `follow`, or with the outcome of a job that has ended while it waited together with others. */
  waitInTurn(request: TurnRequest): Promise<JobOutcome | JobView>;
  /** Yields the results of the job, which has succeeded. @throws ItemError at a failed item. */
  readResults(ended: JobOutcome | JobView, signal: AbortSignal): AsyncIterable<unknown>;
  /** @throws JobError after the last outcome, if the job has not succeeded. */
  readSettled(signal: AbortSignal): AsyncIterable<Settled<unknown>>;
  readOutput(stream: 'stdout' | 'stderr', signal: AbortSignal): AsyncIterable<Uint8Array>;
}
