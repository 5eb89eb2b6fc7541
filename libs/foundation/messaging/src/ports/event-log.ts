import type { EventKind, JobEvent } from '@das/contracts';
import type { Cancel, JobId } from '@das/kernel';

/** An event with its position in the log. */
export interface LoggedEvent {
  readonly seq: number;
  readonly event: JobEvent;
}

/** Selects the events after the position `after` (0: all stored events). Without `kinds`, it selects all kinds. */
export interface EventQuery {
  readonly after: number;
  readonly kinds?: readonly EventKind[];
}

/**
 * Stores the events of jobs, so that clients can read them later. Age and size are limited, and the oldest events are removed first. A lost
 * event never changes a result.
 */
export interface EventLog {
  /** Appends an event, and resolves when it is stored. The order of the calls is kept. Events of a job with the same `key` are stored once. */
  append(event: JobEvent, key?: string): Promise<void>;
  /** Delivers the stored events of a job in order. Then delivers new events until the caller cancels. */
  follow(job: JobId, options: EventQuery, listener: (event: LoggedEvent) => void): Promise<Cancel>;
  /** Returns the events that are stored now, in order. */
  read(job: JobId, options: EventQuery & { readonly limit: number }): Promise<LoggedEvent[]>;
  /** Returns the position of the newest stored event of one kind. Returns 0 if the job has no such event. Costs much less than `read`. */
  findNewest(job: JobId, kind: JobEvent['event']): Promise<number>;
  close(): Promise<void>;
}
