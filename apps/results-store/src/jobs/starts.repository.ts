import { Fault, type JobSpec, type ReplyOf, type RequestOf, type reserveStarts } from '@das/contracts';
import { type Pace, takeStarts } from '@das/store-core';
import { Injectable, type OnApplicationShutdown } from '@nestjs/common';
import { Database, type Query, type WriteAtCommit } from '../database/database.service.js';
import { GroupCommit } from '../database/group-commit.js';
import { inline, nowMs, sql, toTable } from '../database/sql.js';
import type { JobEntity } from './job.entity.js';
import { quotaRenewalMs, toStoredQuota } from './quota-rows.js';
import type { QuotaEntity } from './quota.entity.js';

type Request = RequestOf<typeof reserveStarts>;
type Reply = ReplyOf<typeof reserveStarts>;
type JobRow = Pick<JobEntity, 'no' | 'id' | 'owner' | 'spec' | 'quota_keys' | 'next_start_at' | 'rate_revision'>;

/** A younger quota may belong to a job whose creation is not visible yet (ms). */
const quotaAgeMsMin = 6 * quotaRenewalMs;

/** Spaces the starts of items. Many jobs need the same row of a quota, so their requests share a transaction. */
@Injectable()
export class StartsRepository implements OnApplicationShutdown {
  readonly #reservations = new GroupCommit((requests: readonly Request[]) =>
    this.db.runTransaction((query, writeAtCommit) => reserve(query, writeAtCommit, requests)),
  );
  #requests = 0;

  constructor(private readonly db: Database) {}

  onApplicationShutdown(): Promise<void> {
    return this.#reservations.waitUntilIdle();
  }

  reserveStarts(request: Request): Promise<Reply> {
    return this.#reservations.submit({ task: request, key: String(this.#requests++), alone: false, bytes: 0 });
  }

  /** Deletes the quotas without an unfinished job, whose next start time and pause have passed. */
  async deleteIdleQuotas(): Promise<void> {
    await this.db.query(sql`delete from quotas where (owner, key) in (
      select owner, key from quotas where (owner, key) in (
        select owner, key from quotas
        except select owner, unnest(quota_keys) from jobs where finished_at is null and exists (select from quotas))
      and greatest(set_at + ${inline(quotaAgeMsMin)}, paused_until, next_start_at) < ${nowMs} for update skip locked)`);
  }
}

/** The locks on the jobs do not block the commits of large jobs. Each table is locked in a fixed order, which prevents deadlocks. */
async function reserve(query: Query, writeAtCommit: WriteAtCommit, requests: readonly Request[]) {
  const ids = requests.map(({ job }) => job);
  const [jobRows, quotaRows, [clock]] = await Promise.all([
    query<JobRow>(sql`select no, id, owner, spec, quota_keys, next_start_at, rate_revision from jobs
      where id = any(${ids}) order by no for no key update`),
    query<QuotaEntity>(sql`select * from quotas where rate is not null
      and (owner, key) in (select owner, unnest(quota_keys) from jobs where id = any(${ids})) order by owner, key for update`),
    query<{ now: number }>(sql`select ${nowMs} as now`),
  ]);
  const quotas = new Map(
    quotaRows.map((row) => [`${row.owner} ${row.key}`, { ...toStoredQuota(row), owner: row.owner }]),
  );
  const jobs = new Map(jobRows.map((row) => [row.id, { ...row, ...toPace(row) }]));
  const { now } = clock!;
  const replies = requests.map(({ job: id, count, leadMs }): Reply | Error => {
    const job = jobs.get(id);
    if (job === undefined) return new Fault('JOB_NOT_FOUND', `job ${id} does not exist`);
    const shared = (job.quota_keys ?? []).flatMap((key) => quotas.get(`${job.owner} ${key}`) ?? []);
    return { ...takeStarts([job, ...shared], count, now + leadMs), rateRevision: job.rate_revision, now };
  });
  const own = [...jobs.values()].flatMap(({ no, rate, nextStartAt }) => (rate ? [{ no, nextStartAt }] : []));
  writeAtCommit(sql`with own as (
      update jobs set next_start_at = "nextStartAt" from ${toTable(own, 'no int, "nextStartAt" float8')} where jobs.no = x.no)
    update quotas q set next_start_at = "nextStartAt"
    from ${toTable([...quotas.values()], 'owner text, key text, "nextStartAt" float8')} where q.owner = x.owner and q.key = x.key`);
  return replies;
}

const toPace = ({ spec, next_start_at: nextStartAt }: JobRow): Pace => ({
  rate: (JSON.parse(spec) as JobSpec).options.rate,
  nextStartAt,
});
