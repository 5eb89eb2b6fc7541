import type { JobEvent } from '@das/contracts';
import type { OutboxRow } from '@das/store';
import type { Database } from '../database/database.js';
import { sql } from '../database/sql.js';

/**
 * Advisory lock of the instance that publishes events. If two instances published at the same time, the states of a job could arrive in the
 * wrong order.
 */
const publishLock = 0x6f7574;

/**
 * Locks the outbox, and turns off `synchronous_commit` for this transaction. So the transaction does not wait for the disk, and does not
 * slow down the commits of jobs.
 * If the database crashes, it may lose the deletion of published events, and these events are published again. A crash of this service can
 * also cause repetitions.
 */
const lockSql = sql`select pg_advisory_xact_lock(${publishLock}), set_config('synchronous_commit', 'off', true)`;

/**
 * Passes the oldest events to `publish`, which returns how many of them it has published. Deletes those events in the same transaction.
 * If this service crashes before the transaction is committed, the events are published again. So an event can arrive more than once.
 * `publish` must take much less time than `idleInTransactionMs`. If another instance is publishing, waits for it and then continues with
 * the remaining events.
 */
export function drainOutbox(
  db: Database,
  limit: number,
  publish: (rows: readonly OutboxRow[]) => Promise<number>,
): Promise<number> {
  return db.runTransaction(async (query, writeAtCommit) => {
    const [, stored] = await Promise.all([
      query(lockSql),
      query<{ seq: number; event: string }>(
        sql`select seq, event from outbox order by seq limit ${limit} for update skip locked`,
      ),
    ]);
    if (stored.length === 0) return 0;
    const published = await publish(stored.map(({ seq, event }) => ({ seq, event: JSON.parse(event) as JobEvent })));
    const seqs = stored.slice(0, published).map(({ seq }) => seq);
    writeAtCommit(sql`delete from outbox where seq = any(${seqs}::bigint[])`);
    return published;
  });
}
