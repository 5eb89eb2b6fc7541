import { hasCode } from '@das/api-client';
import { getErrorMessage } from '@das/kernel';
import type { Connection } from '../connection.js';
import { EndedJobs } from '../ended-jobs.js';
import {
  type JobEndedEvent,
  type JobEndedHandler,
  type JobEndedSource,
  type ListenerLog,
  describeHandler,
} from './job-ended-listener.js';

/** The dependencies of the sources that read from a cluster. */
export interface SourceContext {
  readonly connection: Connection;
  readonly handler: JobEndedHandler;
  /** Aborted when the shutdown begins. */
  readonly signal: AbortSignal;
  readonly log: ListenerLog;
}

/** The jobs that end while this replica runs, for a handler with `everyReplica`. */
export class StreamSource implements JobEndedSource {
  #jobs: EndedJobs;

  constructor(private readonly context: SourceContext) {
    this.#jobs = new EndedJobs(context.connection, { cursor: 'now', signal: context.signal });
  }

  async open(): Promise<void> {
    await this.#jobs.open();
  }

  async *read(): AsyncGenerator<JobEndedEvent, void> {
    const { connection, handler, signal, log } = this.context;
    for (;;) {
      try {
        return yield* this.#jobs;
      } catch (thrown) {
        if (!hasCode(thrown, 'CURSOR_EXPIRED')) throw thrown;
        log.error(
          `${describeHandler(handler)} may have missed jobs, and continues with those that end from now on: ${getErrorMessage(thrown)}`,
        );
        this.#jobs = new EndedJobs(connection, { cursor: 'now', signal });
      }
    }
  }
}
