import type { LockHolder } from '@das/contracts';
import {
  type LockDecision,
  type StoredLock,
  isAttemptLive,
  decideAcquire,
  decideRelease,
  decideRenew,
  getHolder,
  isSameHolder,
} from '@das/store';
import type { Database, Query } from '../database/database.js';
import { findFacts, nowMs } from '../tables/job-rows.js';
import type { StoreOperation, StoreRequest } from './operation.js';
import { openPartOfAttempt } from '../tables/part-rows.js';

/** A row of `user_locks`. */
interface Row {
  readonly fence: number;
  readonly until: number;
  readonly holder: string | null;
  /** Time on the clock of the database when the row was read (ms). */
  readonly now: number;
}
const columns = `fence, until, holder, ${nowMs} as now`;

/**
 * Placeholder for the fencing token in the row of a new lock. The transaction that creates the row also writes the real token, so other
 * transactions never see the placeholder.
 */
const unmade = 0;

/** Acquires a lock for a client or an attempt. If the attempt ends at the same time, the next request takes over its lock. */
export const acquireLock: StoreOperation<'acquireLock'> = (db, request) =>
  db.runTransaction(async (query) => {
    // Check first, so that a rejected request does not create a row.
    if (!(await isLive(query, request.holder))) return { outcome: 'staleAttempt' };
    const seen = await readRow(query, request.name);
    const refused = seen && (await decide(query, seen, request)).reply;
    // Most requests come from clients that wait for the lock. These clients get their reply here, before the row is locked. So their
    // transactions write no row, and cause no disk access on a server without a standby.
    if (refused?.outcome === 'held') return refused;
    const row = (await readRow(query, request.name, 'for update')) ?? (await makeRow(query, request.name));
    return writeLock(query, request.name, await decide(query, row, request));
  });

async function decide(
  query: Query,
  row: Row,
  request: StoreRequest<'acquireLock'>,
): Promise<ReturnType<typeof decideAcquire>> {
  const { now } = row;
  const stored = toStoredLock(row);
  const holder = getHolder(stored, now);
  const judged = holder !== undefined && !isSameHolder(holder, request.holder);
  const holderLive = judged && (await isLive(query, holder));
  const floor = stored === undefined ? await fenceFloor(query) : 0;
  return decideAcquire({ stored, floor, request, askerLive: true, holderLive, now });
}

export const renewLock: StoreOperation<'renewLock'> = (db, request) =>
  db.runTransaction(async (query) => {
    const askerLive = await isLive(query, request.holder);
    const row = await readRow(query, request.name, 'for update');
    const decision = decideRenew(row && toStoredLock(row), request, askerLive, row?.now ?? 0);
    return writeLock(query, request.name, decision);
  });

export const releaseLock: StoreOperation<'releaseLock'> = (db, request) =>
  db.runTransaction(async (query) => {
    const row = await readRow(query, request.name, 'for update');
    return writeLock(query, request.name, decideRelease(row && toStoredLock(row), request, row?.now ?? 0));
  });

/** Maximum number of lock names that one statement deletes. */
const locksPerStatementMax = 5_000;
/** Time after which an unused lock name is deleted (ms). The fencing token of a deleted name stays in the table `fence_floor`. */
const keptMs = 3_600_000;

/** Deletes lock names that were unused for an hour, until none is left or `stop` is aborted. Skips rows that are locked. */
export async function deleteIdleLocks(db: Database, stop?: AbortSignal): Promise<void> {
  while (stop?.aborted !== true) {
    // This is a single statement, so that other transactions see the deletion and the new value of `fence_floor` together.
    const [gone] = await db.query<{ n: number }>(
      `with gone as (delete from user_locks where ctid = any(array(
         select ctid from user_locks where until < ${nowMs} - ${keptMs} limit ${locksPerStatementMax} for update skip locked))
         returning fence),
       raised as (update fence_floor set fence = greatest(fence, (select max(fence) from gone))
         where id = 1 and exists (select from gone) returning 1)
       select count(*)::int as n from gone`,
    );
    if ((gone?.n ?? 0) < locksPerStatementMax) return;
  }
}

async function readRow(query: Query, name: string, lock: '' | 'for update' = ''): Promise<Row | undefined> {
  const [row] = await query<Row>(
    `select ${columns} from user_locks where name = $1 ${lock}`,
    [name],
    `read-name ${lock}`,
  );
  return row;
}

/** Creates the row of a new lock name. If another transaction creates it first, waits for that transaction and locks its row. */
async function makeRow(query: Query, name: string): Promise<Row> {
  const [row] = await query<Row>(
    `insert into user_locks (name, fence, until) values ($1, ${unmade}, 0)
     on conflict (name) do update set name = excluded.name returning ${columns}`,
    [name],
    'make-name',
  );
  if (row === undefined) throw new RangeError(`no row for the lock ${name}`);
  return row;
}

/**
 * Returns the highest fencing token of all deleted lock names. Call this only after the row of the new name was created. An earlier
 * deletion of the same name is then complete, and its token is included.
 */
async function fenceFloor(query: Query): Promise<number> {
  const [row] = await query<{ fence: number }>('select fence from fence_floor where id = 1', [], 'fence-floor');
  return row?.fence ?? 0;
}

function toStoredLock({ fence, until, holder }: Row): StoredLock | undefined {
  if (fence === unmade) return undefined;
  return { fence, until, holder: holder === null ? undefined : (JSON.parse(holder) as LockHolder) };
}

async function writeLock<Reply>(query: Query, name: string, { write, reply }: LockDecision<Reply>): Promise<Reply> {
  if (write === undefined) return reply;
  const holder = write.holder === undefined ? null : JSON.stringify(write.holder);
  await query(
    'update user_locks set fence = $2, until = $3, holder = $4 where name = $1',
    [name, write.fence, write.until, holder],
    'write-lock',
  );
  return reply;
}

async function isLive(query: Query, holder: LockHolder): Promise<boolean> {
  if (holder.kind === 'client') return true;
  const job = await findFacts(query, holder.job);
  return job !== undefined && isAttemptLive(job, await openPartOfAttempt(query, job.no, holder), holder);
}
