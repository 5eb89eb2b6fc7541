import {
  type EventKind,
  type JobEvent,
  type ReplyOf,
  type RequestOf,
  type appendEvents,
  type findNewestEvent,
  limits,
  type readEvents,
} from '@das/contracts';
import { Injectable } from '@nestjs/common';
import { Any } from 'typeorm';
import { Database } from '../database/database.service.js';
import { type Sql, inline, nowMs, sql } from '../database/sql.js';
import { createEventInsert } from './event-rows.js';
import { EventEntity } from './event.entity.js';

/** Size of the JSON around each event of a page (bytes). */
const framingBytes = inline(40);

/** A row has only the most specific kind of its event. */
const toRowKinds = (kind: EventKind): EventKind[] => (kind === 'log' ? ['log', 'stderr'] : [kind]);

/** Maximum age (ms), number for each job and kind, and total size (bytes, after compression) of the stored events. */
export const eventLimits = { keptMs: 86_400_000, perKindMax: 4_096, bytesMax: 2 ** 30 };
/** Maximum number of rows that one statement deletes. Log events can be large, and a statement must not time out. */
const rowsMax = 1_000;

/** An event is usually visible within this time after its `stored_at` (ms). A later one is counted with the next event of its job. */
const commitMsMax = 10_000;

/** Stores the event log of each job. */
@Injectable()
export class EventsRepository {
  /** Only a job with events after this time can have too many. Counting all events of a day would take most of the retention's time. */
  #uncheckedSince = 0;

  constructor(private readonly db: Database) {}

  async appendEvents({ events }: RequestOf<typeof appendEvents>): Promise<ReplyOf<typeof appendEvents>> {
    const insert = createEventInsert(
      events.map(({ event }) => event),
      events.map(({ key }) => key),
    );
    await this.db.query(sql`${insert} returning set_config('synchronous_commit', 'off', true)`);
    return {};
  }

  /** The database sends only the events that fit into the page. The first event always fits. */
  async readEvents({ job, after, kinds, limit }: RequestOf<typeof readEvents>): Promise<ReplyOf<typeof readEvents>> {
    const rows = await this.db.query<{ seq: number; event: string | null }>(
      sql`select seq, case when row_number() over earlier = 1
        or sum(octet_length(event) + ${framingBytes}) over earlier <= ${inline(limits.pageBytesMax)} then event end as event
      from (select seq, event from events where job = ${job} and seq > ${after} and coalesce(kind = any(${kinds?.flatMap(toRowKinds) ?? null}::text[]), true)
        order by seq limit ${limit + 1}) as found
      window earlier as (order by seq) order by seq`,
    );
    const events = rows
      .slice(0, limit)
      .flatMap(({ seq, event }) => (event === null ? [] : [{ seq, event: JSON.parse(event) as JobEvent }]));
    return { events, more: events.length < rows.length };
  }

  async findNewestEvent({ job, kind }: RequestOf<typeof findNewestEvent>): Promise<ReplyOf<typeof findNewestEvent>> {
    const where = { job, kind: Any(toRowKinds(kind)) };
    const newest = await this.db.withEntityManager((entities) =>
      entities.findOne(EventEntity, { select: { job: true, seq: true }, where, order: { seq: 'DESC' } }),
    );
    return { seq: newest?.seq ?? 0 };
  }

  /** Deletes the oldest events that exceed a limit. If `stop` is aborted, returns after the current statement. */
  async deleteOldEvents(stop?: AbortSignal, limits = eventLimits): Promise<void> {
    const deleteAll = (where: Sql): Promise<void> => this.#deleteAll(where, stop);
    await deleteAll(sql`stored_at < (select ${nowMs} - ${limits.keptMs})`);
    const [clock] = await this.db.query<{ now: number }>(sql`select ${nowMs} as now`);
    const crowded = await this.db.query<{ job: string; kind: string; seq: number }>(
      sql`select job, kind, (select seq from events where job = e.job and kind = e.kind
        order by seq desc offset ${limits.perKindMax} limit 1) as seq
      from events e where job = any(array(select distinct job from events where stored_at >= ${this.#uncheckedSince}))
      group by job, kind having count(*) > ${limits.perKindMax}`,
    );
    for (const { job, kind, seq } of crowded) await deleteAll(sql`job = ${job} and kind = ${kind} and seq <= ${seq}`);
    if (stop?.aborted !== true) this.#uncheckedSince = clock!.now - commitMsMax;
    // The size of the files is known at once. So the events are added up only if they can exceed the limit.
    const [excess] = await this.db.query<{ stored_at: number; seq: number }>(
      sql`select stored_at, seq from (
        select stored_at, seq, sum(pg_column_size(event)) over (order by stored_at desc, seq desc) as bytes from events
        where (select pg_table_size('events')) > ${limits.bytesMax}) as newest
      where bytes > ${limits.bytesMax} order by stored_at desc, seq desc limit 1`,
    );
    if (excess) await deleteAll(sql`(stored_at, seq) <= (${excess.stored_at}, ${excess.seq})`);
  }

  /** Deletes the events of deleted jobs, which no client can still read. If this is interrupted, the rest expires by its age. */
  async deleteEventsOf(jobs: readonly string[], stop?: AbortSignal): Promise<void> {
    for (let from = 0; from < jobs.length; from += rowsMax)
      await this.#deleteAll(sql`job = any(${jobs.slice(from, from + rowsMax)})`, stop);
  }

  async #deleteAll(where: Sql, stop: AbortSignal | undefined): Promise<void> {
    const some = sql`select ctid from events where ${where} limit ${rowsMax} for update skip locked`;
    const deletion = sql`delete from events where ctid = any(array(${some})) returning 1`;
    while (stop?.aborted !== true && (await this.db.query(deletion)).length === rowsMax);
  }
}
