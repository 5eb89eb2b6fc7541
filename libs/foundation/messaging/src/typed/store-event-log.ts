import {
  Fault,
  type JobEvent,
  appendEvents,
  eventsAdded,
  eventsPerMessageMax,
  findNewestEvent,
  jobEventSchema,
  limits,
  parseValid,
  readEvents,
} from '@das/contracts';
import type { Cancel, Clock, JobId } from '@das/kernel';
import { encodeJson } from '../codec.js';
import type { EventLog, EventQuery, LoggedEvent } from '../ports/event-log.js';
import type { ServiceBus } from '../ports/service-bus.js';
import { SharedSubscriptions, listen } from './subscriptions.js';

/** Interval at which followers read without an announcement (ms). */
const pollMs = 2_000;
/** Time after which an append is sent again (ms). It is short, because a commit waits for the log lines of its attempt. */
const appendTryMs = 1_000;
/** The store needs a transaction for each job, and must reply within {@link appendTryMs}. */
const jobsPerAppendMax = 50;
/** Maximum number of events that wait for the store. Further events are rejected. */
const waitingMax = 10_000;

interface Waiting {
  readonly entry: { readonly key: string; readonly event: JobEvent };
  readonly bytes: number;
  readonly settle: (sent: Promise<unknown>) => void;
}

/** The event log in the results store. Its methods throw the faults of {@link ServiceBus.request}. */
export class StoreEventLog implements EventLog {
  readonly #waiting: Waiting[] = [];
  readonly #followers = new Set<{ readonly job: JobId; readonly wake: () => void; readonly cancel: Cancel }>();
  #isSending = false;
  readonly #subscriptions = new SharedSubscriptions((key: JobId) => [
    listen(this.bus, eventsAdded, () => this.#wakeFollowers(key), { key }),
  ]);

  constructor(
    private readonly bus: ServiceBus,
    private readonly clock: Clock,
    private readonly createId: () => string,
  ) {}

  /** Every event gets a key, because the bus repeats a request whose reply was lost. */
  async append(event: JobEvent, key = this.createId()): Promise<void> {
    if (this.#waiting.length >= waitingMax) throw new Fault('STORE_UNAVAILABLE', 'too many events wait for the store');
    // The store would reject an invalid event together with all other events of its request.
    const entry = { key, event: parseValid(jobEventSchema, event, 'event') };
    await new Promise((settle) => {
      this.#waiting.push({ entry, bytes: encodeJson(entry).length, settle });
      if (!this.#isSending) void this.#send();
    });
  }

  async read(job: JobId, options: EventQuery & { readonly limit: number }): Promise<LoggedEvent[]> {
    const found: LoggedEvent[] = [];
    for (let more = true; more && found.length < options.limit;) {
      const after = found.at(-1)?.seq ?? options.after;
      const page = await this.#readPage(job, { ...options, after }, options.limit - found.length);
      found.push(...page.events);
      more = page.more;
    }
    return found;
  }

  async findNewest(job: JobId, kind: JobEvent['event']): Promise<number> {
    return (await this.bus.request(findNewestEvent, { job, kind })).body.seq;
  }

  /** Does not wait for the store. After a failed read, the next poll continues at the same position. */
  async follow(job: JobId, options: EventQuery, listener: (event: LoggedEvent) => void): Promise<Cancel> {
    const unsubscribe = this.#subscriptions.use(job);
    let { after } = options;
    let isReading = false;
    let isBehind = false;
    const catchUp = async (): Promise<void> => {
      while (isBehind && this.#followers.has(follower)) {
        isBehind = false;
        const { events, more } = await this.#readPage(job, { ...options, after }, Infinity);
        isBehind ||= more;
        for (const logged of events) {
          after = logged.seq;
          if (this.#followers.has(follower)) listener(logged);
        }
      }
    };
    const wake = (): void => {
      isBehind = true;
      if (isReading) return;
      isReading = true;
      const end = (): void => {
        isReading = false;
      };
      catchUp().then(() => (end(), isBehind && this.#followers.has(follower) && wake()), end);
    };
    const stopPolling = this.clock.callEvery(pollMs, wake);
    const follower = { job, wake, cancel: () => (stopPolling(), unsubscribe(), void this.#followers.delete(follower)) };
    this.#followers.add(follower);
    wake();
    return follower.cancel;
  }

  async close(): Promise<void> {
    for (const { cancel } of this.#followers) cancel();
  }

  #wakeFollowers(job: JobId): void {
    for (const follower of this.#followers) if (follower.job === job) follower.wake();
  }

  async #readPage(job: JobId, { after, kinds }: EventQuery, limit: number) {
    const request = { job, after, limit: Math.min(limit, eventsPerMessageMax), ...(kinds && { kinds: [...kinds] }) };
    return (await this.bus.request(readEvents, request)).body;
  }

  /** Sends one request at a time, with all waiting events that fit. Concurrent requests could change the order of the events. */
  async #send(): Promise<void> {
    this.#isSending = true;
    while (this.#waiting.length > 0) {
      let total = 0;
      const jobs = new Set<JobId>();
      const end = this.#waiting.findIndex(
        ({ bytes, entry }, index) =>
          ((total += bytes) > limits.pageBytesMax && index > 0) ||
          index === eventsPerMessageMax ||
          jobs.add(entry.event.job).size > jobsPerAppendMax,
      );
      const batch = this.#waiting.splice(0, end < 0 ? Infinity : end);
      // With `node`, the request always passes the broker, where other programs can listen to progress and logs.
      const options = { node: this.bus.node, tryMs: appendTryMs };
      const sent = this.bus.request(appendEvents, { events: batch.map(({ entry }) => entry) }, options);
      for (const { settle } of batch) settle(sent);
      await sent.catch(() => undefined);
    }
    this.#isSending = false;
  }
}
