import type { GroupLag, ReplyOf, UnfinishedJobs, readJobMetrics } from '@das/contracts';
import { type Increment, MetricTotals } from '@das/store-core';
import { Injectable } from '@nestjs/common';
import pLimit from 'p-limit';
import { Database, type Query, type WriteAtCommit } from '../database/database.service.js';
import { nowMs, sql, toTable } from '../database/sql.js';
import { selectGroupLags, selectUnfinished, takeIncrements } from './metric-queries.js';
import type { MetricTotalsEntity } from './metric.entity.js';

type JobMetrics = ReplyOf<typeof readJobMetrics>;

/** Keeps the totals behind the metrics of jobs, and reads the metrics of the whole cluster (ADR 22). */
@Injectable()
export class MetricsRepository {
  readonly #turns = pLimit(1);
  #next: Promise<JobMetrics> | undefined;

  constructor(private readonly db: Database) {}

  /**
   * Adds the recent events to the totals, and returns the metrics. Callers that arrive during a run share the next one, so any number of
   * scrapes uses one connection.
   * @throws Fault STORE_UNAVAILABLE.
   */
  updateMetrics(): Promise<JobMetrics> {
    return (this.#next ??= this.#turns(() => {
      this.#next = undefined;
      return this.db.runTransaction(updateMetrics);
    }));
  }
}

/** The commit waits for the standbys, so a failover cannot lower a counter that Prometheus has seen. */
async function updateMetrics(query: Query, writeAtCommit: WriteAtCommit): Promise<JobMetrics> {
  await query(sql`select pg_advisory_xact_lock(hashtextextended('metric totals', 0))`);
  const [stored, increments, unfinished, groups, [times]] = await Promise.all([
    query<MetricTotalsEntity>(sql`select owner, name, totals from metric_totals order by owner, name`),
    query<Increment>(takeIncrements),
    query<UnfinishedJobs>(selectUnfinished),
    query<GroupLag>(selectGroupLags),
    query<{ now: number; backupAt: number | null }>(
      sql`select ${nowMs} as now, max(created_at) as "backupAt" from last_backup`,
    ),
  ]);
  const { now, backupAt } = times!;
  const totals = new MetricTotals(
    stored.map(({ owner, name, totals }) => ({ owner, name, ...totals })),
    now,
  );
  for (const increment of increments) totals.addIncrement(increment);
  for (const jobs of unfinished) totals.addUnfinished(jobs);
  writeTotals(writeAtCommit, totals);
  return { jobs: totals.listMetrics(), groups, ...(backupAt !== null && { backupAgeMs: now - backupAt }) };
}

function writeTotals(writeAtCommit: WriteAtCommit, totals: MetricTotals): void {
  const { changed, removed } = totals.listChanges();
  if (removed.length > 0)
    writeAtCommit(
      sql`delete from metric_totals where (owner, name) in (select * from ${toTable(removed, 'owner text, name text')})`,
    );
  const rows = changed.map(({ owner, name, ...totals }) => ({ owner, name, totals }));
  if (rows.length > 0)
    writeAtCommit(
      sql`insert into metric_totals (owner, name, totals) select * from ${toTable(rows, 'owner text, name text, totals json')}
        on conflict (owner, name) do update set totals = excluded.totals`,
    );
}
