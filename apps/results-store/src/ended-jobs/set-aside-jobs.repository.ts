import {
  type BusyGroup,
  Fault,
  type ReplyOf,
  type RequestOf,
  type SetAsideCount,
  consumerGroupLimits,
  type countSetAsideJobs,
  type listSetAsideJobs,
  type redeliverSetAsideJobs,
  type removeSetAsideJob,
  setAsideLimits,
  type setJobAside,
} from '@das/contracts';
import { Injectable } from '@nestjs/common';
import { Database } from '../database/database.service.js';
import { inline, nowMs, sql } from '../database/sql.js';
import { commitCursor } from './consumer-groups.repository.js';

type List = ReplyOf<typeof listSetAsideJobs>;

/** A job that was deleted cannot be delivered again. Its row stays until the next run of the retention. */
const hasJob = sql`exists (select from jobs where id = s.job)`;
const isDue = sql`(is_due or due_at <= ${nowMs})`;
const pause = { first: inline(setAsideLimits.pauseMs.first), max: inline(setAsideLimits.pauseMs.max) };

/** Stores the jobs that consumer groups have set aside. */
@Injectable()
export class SetAsideJobsRepository {
  constructor(private readonly db: Database) {}

  /** A job that fails again keeps its first time, so its alert continues and its pause grows. @throws Fault LOCK_LOST, CURSOR_EXPIRED, JOB_NOT_FOUND. */
  setJobAside({ job, error, ...commit }: RequestOf<typeof setJobAside>): Promise<ReplyOf<typeof setJobAside>> {
    const { owner, group } = commit;
    // Postgres refuses this character.
    const text = error.replaceAll('\0', '\uFFFD');
    return this.db.runTransaction(async (query) => {
      await commitCursor(query, { ...commit, release: false });
      const stored = await query(
        sql`insert into set_aside_jobs as s (set_aside_at, due_at, is_due, owner, group_name, job, error)
          select ${nowMs}, ${nowMs} + ${pause.first}, false, owner, ${group}, id, ${text}
          from jobs where id = ${job} and owner = ${owner} and finished_at is not null
          on conflict (owner, group_name, job) do update set is_due = false, error = excluded.error,
            due_at = ${nowMs} + least(greatest(${nowMs} - s.set_aside_at, ${pause.first}), ${pause.max})
          returning job`,
      );
      if (stored.length > 0) return {};
      throw new Fault('JOB_NOT_FOUND', `the user ${owner} has no ended job ${job}`, {
        hint: 'if the job was deleted, commit its cursor instead',
      });
    });
  }

  async listSetAsideJobs({ owner, group, due, limit }: RequestOf<typeof listSetAsideJobs>): Promise<List> {
    const rows = await this.db.query<List['jobs'][number] & { total: number }>(
      sql`select group_name as "group", job, error, set_aside_at as "setAsideAt", ${isDue} as "isDue", count(*) over () as total
        from set_aside_jobs s
        where owner = ${owner} and group_name = coalesce(${group ?? null}, group_name) and (${isDue} or not ${due}) and ${hasJob}
        order by set_aside_at, job, group_name limit ${limit}`,
    );
    return { jobs: rows.map(({ total: _, ...job }) => job), total: rows[0]?.total ?? 0 };
  }

  async redeliverSetAsideJobs({
    owner,
    group,
    job,
  }: RequestOf<typeof redeliverSetAsideJobs>): Promise<ReplyOf<typeof redeliverSetAsideJobs>> {
    const due = await this.db.query(
      sql`update set_aside_jobs s set is_due = true
        where owner = ${owner} and group_name = ${group} and job = coalesce(${job ?? null}, job) and ${hasJob} returning job`,
    );
    return { jobs: due.length };
  }

  async removeSetAsideJob({
    owner,
    group,
    job,
  }: RequestOf<typeof removeSetAsideJob>): Promise<ReplyOf<typeof removeSetAsideJob>> {
    const removed = await this.db.query(
      sql`delete from set_aside_jobs where owner = ${owner} and group_name = ${group} and job = ${job} returning job`,
    );
    return { removed: removed.length > 0 };
  }

  async countSetAsideJobs(): Promise<ReplyOf<typeof countSetAsideJobs>> {
    const groups = await this.db.query<SetAsideCount>(
      sql`select owner, group_name as "group", count(*) as jobs, (array_agg(job order by set_aside_at, job))[1] as first
        from set_aside_jobs s where ${hasJob} group by owner, group_name
        order by row_number() over (partition by owner order by min(set_aside_at), group_name), owner
        limit ${inline(setAsideLimits.alertedGroupsMax)}`,
    );
    const busy = await this.db.query<BusyGroup>(
      sql`select owner, name as "group", job from consumer_groups g
        cross join lateral (select coalesce(
          (select job from ended_jobs where owner = g.owner and no > g.handled_no order by no limit 1),
          (select job from set_aside_jobs s where owner = g.owner and group_name = g.name and ${isDue} and ${hasJob}
            order by set_aside_at, job limit 1)) as job) next
        where holder is not null and used_at > ${nowMs} - ${inline(consumerGroupLimits.leaseMs)} and job is not null
        order by row_number() over (partition by owner order by name), owner limit ${inline(setAsideLimits.watchedGroupsMax)}`,
    );
    return { groups, busy };
  }

  /** Deletes the rows whose job or group no longer exists. */
  async deleteOrphans(): Promise<void> {
    await this.db.query(
      sql`delete from set_aside_jobs s
        where not ${hasJob} or not exists (select from consumer_groups where owner = s.owner and name = s.group_name)`,
    );
  }
}
