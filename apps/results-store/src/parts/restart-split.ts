import type { ReplyOf, RequestOf, restartSplit } from '@das/contracts';
import { decideRestart, formatRestartNote } from '@das/store-core';
import type { Query } from '../database/database.service.js';
import { raw, sql } from '../database/sql.js';
import { createEventInsert } from '../events/event-rows.js';
import { type FactsRow, createStateEvent } from '../jobs/job-rows.js';
import { createOpenInsert, toOpenPartJson, findPartOfAttempt } from './part-rows.js';

/**
 * Starts a new generation of a job's items. Deletes the items, parts and output of the job, and creates a new `split` part. The caller must
 * have locked the job's row for update.
 */
export async function restart(
  query: Query,
  job: FactsRow,
  attempt: RequestOf<typeof restartSplit>['attempt'],
  reason: string,
): Promise<ReplyOf<typeof restartSplit>> {
  const part = await findPartOfAttempt(query, job.no, attempt);
  const decision = decideRestart(job, part, attempt.attempt, attempt.generation);
  if (decision.outcome !== 'restarted') return { outcome: decision.outcome };
  const { generation, part: split } = decision;
  for (const table of ['open_parts', 'parts', 'outputs', 'staged_outputs', 'blocks'])
    await query(sql`delete from ${raw(table)} where job_no = ${job.no}`);
  await query(
    sql`update jobs set generation = ${generation}, state = 'splitting', sealed = false, items = 0, cut = 0 where no = ${job.no}`,
  );
  await query(createOpenInsert([toOpenPartJson({ no: job.no, generation }, split)]));
  const restarted = createStateEvent(job.id, job.now, 'splitting', generation);
  const note = { event: 'note' as const, job: job.id, at: job.now, message: formatRestartNote(generation, reason) };
  await query(createEventInsert([note, restarted]));
  return { outcome: 'restarted', generation };
}
