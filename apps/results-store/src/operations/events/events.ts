import { type EventKind, type JobEvent, limits } from '@das/contracts';
import { inline, sql } from '../../database/sql.js';
import { createEventInsert } from '../../tables/event-rows.js';
import type { StoreOperation } from '../operation.js';

/** Size of the JSON around each event of a page (bytes). */
const framingBytes = inline(40);

/** A row has only the most specific kind of its event. */
const toRowKinds = (kind: EventKind): EventKind[] => (kind === 'log' ? ['log', 'stderr'] : [kind]);

/** Uses one transaction for each job. A transaction with the locks of several jobs could deadlock with a group commit. */
export const appendEvents: StoreOperation<'appendEvents'> = async (db, { events }) => {
  for (const job of new Set(events.map(({ event }) => event.job))) {
    const own = events.filter(({ event }) => event.job === job);
    const insert = createEventInsert(
      job,
      own.map(({ event }) => event),
      own.map(({ key }) => key),
    );
    await db.query(sql`${insert} returning set_config('synchronous_commit', 'off', true)`);
  }
  return {};
};

/** The database sends only the events that fit into the page. The first event always fits. */
export const readEvents: StoreOperation<'readEvents'> = async (db, { job, after, kinds, limit }) => {
  const rows = await db.query<{ seq: number; event: string | null }>(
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
};

export const findNewestEvent: StoreOperation<'findNewestEvent'> = async (db, { job, kind }) => {
  const [newest] = await db.query<{ seq: number }>(
    sql`select seq from events where job = ${job} and kind = any(${toRowKinds(kind)}::text[]) order by seq desc limit 1`,
  );
  return newest ?? { seq: 0 };
};
