import { type EventKind, type JobEvent, getEventKind, hasEventKind } from '@das/contracts';
import type { Cancel, JobId } from '@das/kernel';
import type { EventLog, LoggedEvent } from '../../ports/event-log.js';

/** Maximum number of events of one kind for one job. The results store has the same limit. */
export const eventsPerSubjectMax = 4096;
/** Maximum number of stored events. Also the maximum number of dedupe IDs that are kept to detect repeated events. */
const eventsMax = 100_000;

type Kinds = readonly EventKind[] | undefined;
type Follower = { readonly job: JobId; readonly notify: () => void };

/** An event log in memory, for tests. Its size is limited, and it is lost when the process exits. */
export class MemoryEventLog implements EventLog {
  #events: LoggedEvent[] = [];
  #seq = 0;
  readonly #seen = new Set<string>();
  readonly #followers = new Set<Follower>();

  async append(event: JobEvent, dedupeId?: string): Promise<void> {
    if (dedupeId !== undefined && !this.#remember(`${event.job}:${dedupeId}`)) return;
    this.#events.push({ seq: ++this.#seq, event: structuredClone(event) });
    this.#trim(event);
    for (const follower of this.#followers) if (follower.job === event.job) follower.notify();
  }

  async follow(
    job: JobId,
    options: { readonly after: number; readonly kinds?: Kinds },
    listener: (event: LoggedEvent) => void,
  ): Promise<Cancel> {
    let cursor = options.after;
    const deliver = (): void => {
      for (const logged of this.#select(job, cursor, options.kinds)) {
        if (!this.#followers.has(follower)) return;
        cursor = logged.seq;
        listener(logged);
      }
    };
    const follower: Follower = { job, notify: () => queueMicrotask(deliver) };
    this.#followers.add(follower);
    follower.notify();
    return () => void this.#followers.delete(follower);
  }

  async read(
    job: JobId,
    options: { readonly after: number; readonly limit: number; readonly kinds?: Kinds },
  ): Promise<LoggedEvent[]> {
    return this.#select(job, options.after, options.kinds).slice(0, options.limit);
  }

  async findNewest(job: JobId, kind: JobEvent['event']): Promise<number> {
    return this.#select(job, 0, [kind]).at(-1)?.seq ?? 0;
  }

  async close(): Promise<void> {
    this.#followers.clear();
  }

  #select(job: JobId, after: number, kinds: Kinds): LoggedEvent[] {
    return this.#events.filter(({ seq, event }) => seq > after && event.job === job && hasEventKind(event, kinds));
  }

  #remember(id: string): boolean {
    if (this.#seen.has(id)) return false;
    this.#seen.add(id);
    for (const oldest of this.#seen) {
      if (this.#seen.size <= eventsMax) break;
      this.#seen.delete(oldest);
    }
    return true;
  }

  /**
   * Removes the oldest event of the same job and kind if there are too many of this kind. Then removes the oldest event of the whole log if
   * there are too many in total.
   */
  #trim(newest: JobEvent): void {
    const isSameKind = ({ event }: LoggedEvent): boolean =>
      event.job === newest.job && getEventKind(event) === getEventKind(newest);
    if (this.#events.filter(isSameKind).length > eventsPerSubjectMax)
      this.#events.splice(this.#events.findIndex(isSameKind), 1);
    if (this.#events.length > eventsMax) this.#events.shift();
  }
}
