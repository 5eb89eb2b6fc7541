import type { LockHolder, ReplyOf, RequestOf, acquireLock, releaseLock, renewLock } from '@das/contracts';
import {
  type LockDecision,
  type StoredLock,
  decideAcquire,
  decideRelease,
  decideRenew,
  getHolder,
  isAttemptLive,
  isSameHolder,
} from '@das/store-core';
import { Injectable } from '@nestjs/common';
import { Any, type EntityManager, LessThan } from 'typeorm';
import { Database, type Query } from '../database/database.service.js';
import { isOlderThan, nowMs } from '../database/sql.js';
import { findFacts } from '../jobs/job-rows.js';
import { JobEntity } from '../jobs/job.entity.js';
import { findPartOfAttempt } from '../parts/part-rows.js';
import { FenceFloorEntity, UserLockEntity } from './lock.entity.js';

interface Row extends UserLockEntity {
  /** Time on the clock of the database when the row was read (ms). */
  readonly now: number;
}
const columns = `*, ${nowMs.text} as now`;

/**
 * Placeholder for the fencing token in the row of a new lock. The transaction that creates the row also writes the real token, so other
 * transactions never see the placeholder.
 */
const unmade = 0;

/** Maximum number of lock names that one statement deletes. */
const locksPerStatementMax = 5_000;
/** Time after which an unused lock name is deleted (ms). The fencing token of a deleted name stays in the table `fence_floor`. */
const keptMs = 3_600_000;

/** Stores the locks of scripts and clients, with their fencing tokens. */
@Injectable()
export class LocksRepository {
  constructor(private readonly db: Database) {}

  /** Acquires a lock for a client or an attempt. If the attempt ends at the same time, the next request takes over its lock. */
  acquireLock(request: RequestOf<typeof acquireLock>): Promise<ReplyOf<typeof acquireLock>> {
    return this.db.runEntityTransaction(async (entities, query) => {
      // Check first, so that a rejected request does not create a row.
      if (!(await isLive(query, request.holder))) return { outcome: 'staleAttempt' };
      const seen = await readRow(entities, request.name);
      const refused = seen && (await decide(entities, query, seen, request)).reply;
      // Most requests come from clients that wait for the lock. These clients get their reply here, before the row is locked. So their
      // transactions write no row, and cause no disk access on a server without a standby.
      if (refused?.outcome === 'held') return refused;
      const row =
        (await readRow(entities, request.name, 'pessimistic_write')) ?? (await makeRow(entities, request.name));
      const jobOwner = await readJobOwner(entities, request.holder);
      return writeLock(entities, request.name, await decide(entities, query, row, request, jobOwner));
    });
  }

  renewLock(request: RequestOf<typeof renewLock>): Promise<ReplyOf<typeof renewLock>> {
    return this.db.runEntityTransaction(async (entities, query) => {
      const askerLive = await isLive(query, request.holder);
      const row = await readRow(entities, request.name, 'pessimistic_write');
      const decision = decideRenew(row && toStoredLock(row), request, askerLive, row?.now ?? 0);
      return writeLock(entities, request.name, decision);
    });
  }

  releaseLock(request: RequestOf<typeof releaseLock>): Promise<ReplyOf<typeof releaseLock>> {
    return this.db.runEntityTransaction(async (entities) => {
      const row = await readRow(entities, request.name, 'pessimistic_write');
      return writeLock(entities, request.name, decideRelease(row && toStoredLock(row), request, row?.now ?? 0));
    });
  }

  /** Deletes lock names that were unused for an hour, until none is left or `stop` is aborted. Skips rows that are locked. */
  async deleteIdleLocks(stop?: AbortSignal): Promise<void> {
    while (stop?.aborted !== true && (await this.db.runEntityTransaction(deleteSomeLocks)) === locksPerStatementMax);
  }
}

async function decide(
  entities: EntityManager,
  query: Query,
  row: Row,
  request: RequestOf<typeof acquireLock>,
  jobOwner?: string,
): Promise<ReturnType<typeof decideAcquire>> {
  const { now } = row;
  const stored = toStoredLock(row);
  const holder = getHolder(stored, now);
  const isOther = holder !== undefined && !isSameHolder(holder, request.holder);
  const holderLive = isOther && (await isLive(query, holder));
  const floor = stored === undefined ? await readFenceFloor(entities) : 0;
  return decideAcquire({ stored, floor, request, askerLive: true, holderLive, jobOwner, now });
}

/** Returns the number of deleted names. Needs a transaction, so that others see the deletion and the new value of `fence_floor` together. */
async function deleteSomeLocks(entities: EntityManager): Promise<number> {
  const idle = await entities.find(UserLockEntity, {
    where: { until: isOlderThan(keptMs) },
    take: locksPerStatementMax,
    lock: { mode: 'pessimistic_write', onLocked: 'skip_locked' },
  });
  if (idle.length === 0) return 0;
  const fence = Math.max(...idle.map(({ fence }) => fence));
  await entities.delete(UserLockEntity, { name: Any(idle.map(({ name }) => name)) });
  await entities.update(FenceFloorEntity, { id: 1, fence: LessThan(fence) }, { fence });
  return idle.length;
}

function readRow(entities: EntityManager, name: string, lock?: 'pessimistic_write'): Promise<Row | undefined> {
  const row = entities.createQueryBuilder(UserLockEntity, 'lock').select(columns).where({ name });
  return (lock ? row.setLock(lock) : row).getRawOne<Row>();
}

/** Creates the row of a new lock name. If another transaction creates it first, waits for that transaction and locks its row. */
async function makeRow(entities: EntityManager, name: string): Promise<Row> {
  const insert = entities.createQueryBuilder().insert().into(UserLockEntity).values({ name, fence: unmade, until: 0 });
  const [row] = (await insert.orUpdate(['name'], ['name']).returning(columns).execute()).raw as Row[];
  if (row === undefined) throw new RangeError(`no row for the lock ${name}`);
  return row;
}

/**
 * Returns the highest fencing token of all deleted lock names. Call this only after the row of the new name was created. An earlier
 * deletion of the same name is then complete, and its token is included.
 */
async function readFenceFloor(entities: EntityManager): Promise<number> {
  return (await entities.findOneByOrFail(FenceFloorEntity, { id: 1 })).fence;
}

function toStoredLock({ fence, until, holder }: Row): StoredLock | undefined {
  if (fence === unmade) return undefined;
  return { fence, until, holder: holder === null ? undefined : (JSON.parse(holder) as LockHolder) };
}

async function writeLock<Reply>(
  entities: EntityManager,
  name: string,
  { write, reply }: LockDecision<Reply>,
): Promise<Reply> {
  if (write === undefined) return reply;
  const holder = write.holder === undefined ? null : JSON.stringify(write.holder);
  await entities.update(UserLockEntity, { name }, { fence: write.fence, until: write.until, holder });
  return reply;
}

async function isLive(query: Query, holder: LockHolder): Promise<boolean> {
  if (holder.kind === 'client') return true;
  const job = await findFacts(query, holder.job);
  return job !== undefined && isAttemptLive(job, await findPartOfAttempt(query, job.no, holder), holder);
}

async function readJobOwner(entities: EntityManager, holder: LockHolder): Promise<string | undefined> {
  if (holder.kind === 'client') return undefined;
  return (await entities.findOne(JobEntity, { select: { no: true, owner: true }, where: { id: holder.job } }))?.owner;
}
