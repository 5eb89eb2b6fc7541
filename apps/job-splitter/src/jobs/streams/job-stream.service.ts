import { once } from 'node:events';
import { Inject, Injectable } from '@nestjs/common';
import { type EventKind, Fault, type JobEvent, isJobEnded } from '@das/contracts';
import type { JobId, Clock } from '@das/kernel';
import type { LoggedEvent, EventLog, EventQuery } from '@das/messaging';
import { CLOCK, EVENT_LOG, sleep } from '@das/platform';
import { StoreClient } from '@das/store-client';
import { apiLimits } from '../../shared/config.js';
import type { TextSink } from '../../shared/streaming.js';
import { JobSignalsService } from '../job-signals.service.js';

export interface FollowOptions {
  /** `seq` of the last event that the client received, or 0 for all events. */
  readonly after: number;
  readonly kinds: readonly EventKind[];
  /** Returns true for the last event of the stream. */
  readonly isLast: (event: JobEvent) => boolean;
  /**
   * After the job has ended, the stream waits this long for another event (ms). If none arrives, the stream ends, because the last event
   * was possibly lost.
   */
  readonly graceMs: number;
}

/** Why a stream ended. `over`: it is complete. `lagging`: the client reads too slowly. `gone`: the client has disconnected. */
export type FollowOutcome = 'over' | 'lagging' | 'gone';

/** Streams the stored and new events of a job. */
@Injectable()
export class JobStreamService {
  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(EVENT_LOG) private readonly events: EventLog,
    private readonly store: StoreClient,
    private readonly signals: JobSignalsService,
  ) {}

  /** Yields the stored events of a job after position `after` in order. Keeps one page in memory. */
  async *readStoredEvents(job: JobId, kinds: FollowOptions['kinds'], after = 0): AsyncGenerator<LoggedEvent, void> {
    for (;;) {
      const page = await this.events.read(job, { after, limit: apiLimits.logsPage, kinds });
      yield* page;
      after = page.at(-1)?.seq ?? after;
      if (page.length < apiLimits.logsPage) return;
    }
  }

  /** Resolves when the job has such an event, or after `waitMs`. */
  async waitForEvent(job: JobId, query: EventQuery, waitMs: number): Promise<void> {
    const found = new AbortController();
    const stop = await this.events.follow(job, query, () => found.abort());
    await sleep(this.clock, waitMs, found.signal);
    stop();
  }

  /**
   * Writes the stored events, then new ones. Ends when the job ends, the client disconnects, or the client is too slow. A slow client can
   * resume where it stopped.
   */
  async follow(
    job: JobId,
    options: FollowOptions,
    sink: TextSink,
    render: (event: LoggedEvent) => string,
  ): Promise<FollowOutcome> {
    // Only the first reason for the end counts.
    const over = new AbortController();
    const end = (outcome: FollowOutcome): void => over.abort(outcome);
    const ended = once(over.signal, 'abort');
    void sink.closed.then(() => end('gone'));
    let last = options.after;
    const stop = await this.events.follow(job, options, (logged) => {
      if (over.signal.aborted) return;
      last = logged.seq;
      sink.write(render(logged));
      if (options.isLast(logged.event)) end('over');
      else if (sink.pending > apiLimits.followerBufferBytesMax) end('lagging');
    });
    void this.waitForEnd(job, options, () => last, over.signal).then(() => end('over'));
    await ended;
    stop();
    return over.signal.reason as FollowOutcome;
  }

  /**
   * Resolves after the store reports that the job has ended. Otherwise a stream whose last event was lost or deleted would never
   * end. Never rejects.
   */
  private async waitForEnd(
    job: JobId,
    { graceMs, kinds }: FollowOptions,
    last: () => number,
    over: AbortSignal,
  ): Promise<void> {
    const signal = this.signals.expect(job);
    over.addEventListener('abort', () => signal.notify());
    while (!over.aborted && !(await this.hasEnded(job))) {
      await signal.wait(apiLimits.eventsPollMs);
      signal.forget();
    }
    signal.close();
    for (
      let seen = -1;
      !over.aborted && (seen !== last() || (await this.hasEventAfter(job, { after: seen, kinds })));
    ) {
      seen = last();
      await sleep(this.clock, graceMs);
    }
  }

  /** Also returns true if the store is unavailable. A slow or unavailable store must not make an incomplete stream look complete. */
  private hasEventAfter(job: JobId, query: EventQuery): Promise<boolean> {
    return this.events.read(job, { ...query, limit: 1 }).then(
      ({ length }) => length > 0,
      () => true,
    );
  }

  /**
   * Returns whether the job has ended or was deleted. If the store is unavailable, returns false, so that the stream continues after a
   * temporary outage.
   */
  private hasEnded(job: JobId): Promise<boolean> {
    return this.store.readJob(job).then(
      ({ record }) => isJobEnded(record.state),
      (error: unknown) => error instanceof Fault && error.code === 'JOB_NOT_FOUND',
    );
  }
}
