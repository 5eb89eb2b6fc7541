import { Fault } from '@das/contracts';
import { type Cancel, type Clock, getErrorMessage, withTimeout } from '@das/kernel';
import type { OutboxRow, ResultStore } from '@das/store';
import type { EventLog } from '@das/messaging';
import { CLOCK, EVENT_LOG, LOGGER, type Logger } from '@das/platform';
import { Inject, Injectable } from '@nestjs/common';
import { RESULT_STORE } from './tokens.js';

/** Maximum number of events per transaction. */
const batchMax = 200;
/** Interval in milliseconds at which the outbox is checked for rows that a crashed instance left behind. */
const pollMs = 2_000;
/** Delay of the first event of a job, in milliseconds. The events of a short job are then published together, in one transaction. */
const soonMs = 25;
/**
 * Maximum time for publishing the events of one transaction (ms). The next transaction publishes the remaining events. Without this limit,
 * a slow message bus would keep the rows locked, and Postgres would roll back the transaction after `idleInTransactionMs`.
 */
const publishTimeoutMs = 2_000;

/**
 * Publishes the events in the outbox to the event log after each change. Also checks the outbox every 2 s, because a crashed instance may
 * have left events there.
 */
@Injectable()
export class OutboxPublisher {
  #draining: Promise<void> | undefined;
  #again = false;
  #failing = false;
  #cancel: Cancel | undefined;
  #soon: Cancel | undefined;
  #stopped = false;

  constructor(
    @Inject(RESULT_STORE) private readonly store: Pick<ResultStore, 'drainOutbox'>,
    @Inject(EVENT_LOG) private readonly events: EventLog,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly log: Pick<Logger, 'warn'>,
  ) {}

  start(): void {
    this.#cancel = this.clock.callEvery(pollMs, () => this.kick());
  }

  /** Publishes new rows in the background. Call it after each change. */
  kick(): void {
    this.#soon?.();
    this.#soon = undefined;
    this.#again = true;
    this.#draining ??= this.#drain();
  }

  /** Publishes new rows like {@link kick}, but after `soonMs`, so that more events can join the batch. */
  kickSoon(): void {
    if (!this.#stopped) this.#soon ??= this.clock.callAfter(soonMs, () => this.kick());
  }

  /** Publishes the remaining events, then stops. */
  async stop(): Promise<void> {
    this.#cancel?.();
    this.#stopped = true;
    this.kick();
    await this.#draining;
  }

  async #drain(): Promise<void> {
    try {
      while (this.#again) {
        this.#again = false;
        await this.store.drainOutbox(batchMax, (rows) => this.#publish(rows));
      }
      this.#failing = false;
    } catch (thrown) {
      // The events stay in the outbox and are published later. Log only the first failure, because publishing is tried again every two
      // seconds.
      if (!this.#failing)
        this.log.warn(
          { err: getErrorMessage(thrown) },
          'events could not be published; they are kept and will be retried',
        );
      this.#failing = true;
    } finally {
      this.#draining = undefined;
    }
  }

  /**
   * Publishes the events of these rows in order. Returns the number of published events. Throws an error only if no event was published.
   * @throws Fault BUS_UNAVAILABLE if the event log does not reply; any error of the message bus.
   */
  async #publish(rows: readonly OutboxRow[]): Promise<number> {
    const batch = { published: 0, over: false };
    try {
      await withTimeout(this.clock, publishTimeoutMs, this.#append(rows, batch), () => {
        throw new Fault('BUS_UNAVAILABLE', 'the event log did not reply');
      });
    } catch (thrown) {
      if (batch.published === 0) throw thrown;
    } finally {
      batch.over = true;
    }
    if (batch.published < rows.length || rows.length === batchMax) this.#again = true;
    return batch.published;
  }

  /**
   * Publishes the events in order, because the readers of the event log expect the states of a job in this order. Stops when `batch.over`
   * is true, because another instance may then already publish the remaining events.
   */
  async #append(rows: readonly OutboxRow[], batch: { published: number; readonly over: boolean }): Promise<void> {
    for (const { seq, event } of rows) {
      if (batch.over) return;
      await this.events.append(event, `outbox-${event.job}-${seq}`);
      batch.published += 1;
    }
  }
}
