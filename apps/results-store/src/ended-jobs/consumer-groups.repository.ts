import {
  Fault,
  type GroupFilter,
  type ReplyOf,
  type RequestOf,
  type acquireGroupLease,
  type commitGroupCursor,
  consumerGroupLimits,
  type createConsumerGroup,
  type deleteConsumerGroup,
  describeGroupFilter,
  isSameFilter,
} from '@das/contracts';
import { Injectable } from '@nestjs/common';
import { Database, type Query } from '../database/database.service.js';
import { inline, nowMs, sql } from '../database/sql.js';
import type { ConsumerGroupEntity } from './ended-job.entity.js';
import { formatCursor, lockAndNumber, readStream, resolveCursor } from './stream-rows.js';

const { leaseMs, groupsPerUserMax } = consumerGroupLimits;
/** An unused group outlives its jobs by this time (ms), so that an application that returns late learns that it has missed some. */
const extraKeptMs = 30 * 86_400_000;

interface GroupKey {
  readonly owner: string;
  readonly group: string;
}
type Row = ConsumerGroupEntity & { readonly leftMs: number };

const isGroup = ({ owner, group }: GroupKey) => sql`owner = ${owner} and name = ${group}`;
const leftMs = sql`case when holder is null then 0 else greatest(used_at + ${inline(leaseMs)} - ${nowMs}, 0) end`;
const parseFilter = ({ filter }: Row) => JSON.parse(filter) as GroupFilter;

/**
 * Stores the consumer groups. A position is a number without the ID of its stream. A backup has both tables from the same moment, so the
 * position stays valid after a restore, although all cursors of clients expire.
 */
@Injectable()
export class ConsumerGroupsRepository {
  constructor(private readonly db: Database) {}

  /** @throws Fault REQUEST_INVALID if the user has too many groups. */
  createConsumerGroup(request: RequestOf<typeof createConsumerGroup>): Promise<ReplyOf<typeof createConsumerGroup>> {
    const { owner, group, filter, begin } = request;
    return this.db.runTransaction(async (query) => {
      // The lock of the stream also makes replicas that start at the same time take turns.
      await lockAndNumber(query, owner);
      const row = await lockGroup(query, request);
      if (row !== undefined) return { isNew: false, filter: parseFilter(row) };
      await requireRoom(query, owner);
      const no = resolveCursor(await readStream(query, owner), begin);
      await query(
        sql`insert into consumer_groups (handled_no, used_at, owner, name, filter)
          values (${no}, ${nowMs}, ${owner}, ${group}, ${JSON.stringify(filter)})`,
      );
      return { isNew: true, filter };
    });
  }

  /**
   * An expired position stays stored until the next commit, so that a repeated request reports it again.
   * @throws Fault NOT_FOUND, REQUEST_INVALID.
   */
  acquireGroupLease(request: RequestOf<typeof acquireGroupLease>): Promise<ReplyOf<typeof acquireGroupLease>> {
    const { owner, group, token, filter } = request;
    return this.db.runTransaction(async (query) => {
      const row = await lockGroup(query, request);
      if (row === undefined)
        throw new Fault('NOT_FOUND', `the consumer group ${group} does not exist`, { hint: 'create it first' });
      requireFilter(row, request);
      if (row.leftMs > 0 && row.holder !== token) return { leftMs: row.leftMs };
      await query(sql`update consumer_groups set holder = ${token}, used_at = ${nowMs} where ${isGroup(request)}`);
      const stream = await readStream(query, owner);
      const no = Math.max(row.handled_no, stream.deletedNo);
      const lease = { cursor: formatCursor(stream, no), missed: no - row.handled_no, filter };
      return { lease, leftMs: leaseMs };
    });
  }

  /** @throws Fault LOCK_LOST, CURSOR_EXPIRED. */
  async commitGroupCursor(request: RequestOf<typeof commitGroupCursor>): Promise<ReplyOf<typeof commitGroupCursor>> {
    await commitCursor(this.db.query, request);
    return {};
  }

  /** @throws Fault LOCK_HELD. */
  deleteConsumerGroup(request: RequestOf<typeof deleteConsumerGroup>): Promise<ReplyOf<typeof deleteConsumerGroup>> {
    return this.db.runTransaction(async (query) => {
      const row = await lockGroup(query, request);
      if (row === undefined) return { deleted: false };
      const hint = 'stop the applications that use it, and try again';
      if (row.leftMs > 0) throw new Fault('LOCK_HELD', `the consumer group ${request.group} is in use`, { hint });
      await query(sql`delete from consumer_groups where ${isGroup(request)}`);
      await query(sql`delete from set_aside_jobs where owner = ${request.owner} and group_name = ${request.group}`);
      return { deleted: true };
    });
  }

  /** Deletes the groups that were unused for longer than the retention of jobs, `keptMs`, and 30 more days. */
  async deleteUnusedGroups(keptMs: number): Promise<void> {
    await this.db.query(
      sql`delete from consumer_groups where used_at < ${nowMs} - ${Math.round(keptMs) + extraKeptMs}`,
    );
  }
}

/**
 * Accepts a lease that has expired if no other token has acquired it since. So a restart of the cluster need not repeat a handler.
 * @throws Fault LOCK_LOST, CURSOR_EXPIRED.
 */
export async function commitCursor(query: Query, request: RequestOf<typeof commitGroupCursor>): Promise<void> {
  const { owner, group, token, cursor, release } = request;
  const no = cursor === undefined ? 0 : resolveCursor(await readStream(query, owner), cursor);
  const changed = await query(
    sql`update consumer_groups set handled_no = greatest(handled_no, ${no}), used_at = ${nowMs}, holder = ${release ? null : token}
      where ${isGroup(request)} and holder = ${token} returning name`,
  );
  if (changed.length > 0) return;
  throw new Fault('LOCK_LOST', `this token does not hold the lease of the consumer group ${group}`, {
    hint: 'acquire the lease again, and continue at the cursor in the reply',
  });
}

/** Two filters would share one position, so each holder would skip the jobs of the other. */
function requireFilter(row: Row, { group, filter }: RequestOf<typeof acquireGroupLease>): void {
  if (isSameFilter(parseFilter(row), filter)) return;
  throw new Fault(
    'REQUEST_INVALID',
    `the consumer group ${group} handles ${describeGroupFilter(parseFilter(row))}, and cannot change to ${describeGroupFilter(filter)}`,
    { field: 'filter', hint: 'send the filter of the group, or create a new group for the new filter' },
  );
}

async function lockGroup(query: Query, key: GroupKey): Promise<Row | undefined> {
  const [row] = await query<Row>(
    sql`select handled_no, filter, holder, ${leftMs} as "leftMs" from consumer_groups where ${isGroup(key)} for update`,
  );
  return row;
}

async function requireRoom(query: Query, owner: string): Promise<void> {
  const groups = await query<{ name: string }>(
    sql`select name from consumer_groups where owner = ${owner} order by used_at`,
  );
  if (groups.length < groupsPerUserMax) return;
  throw new Fault(
    'REQUEST_INVALID',
    `the user ${owner} already has the maximum of ${groupsPerUserMax} consumer groups`,
    {
      field: 'group',
      hint: `use the same name at each start; DELETE /v1/consumer-groups/${groups[0]!.name} deletes the group that was unused for the longest time`,
    },
  );
}
