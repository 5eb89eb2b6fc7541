import { isUtf8 } from 'node:buffer';
import { type JobOutcome, type ReplyOf, type RequestOf, limits, type readOutcomes } from '@das/contracts';
import { Injectable } from '@nestjs/common';
import { encodeOutputKind } from '../database/codes.js';
import { Database } from '../database/database.service.js';
import { inline, nowMs, sql } from '../database/sql.js';
import { standbyWaitSql } from '../database/transaction.js';
import type { JobEntity } from '../jobs/job.entity.js';

type Row = Pick<JobEntity, 'id' | 'state'> & { readonly result: Buffer | null };

/** The result of a job `j`, if it is one small row with all items. A job with a later step, or with kept results, has other rows. */
const selectResult = sql`select data from outputs
  where job_no = j.no and generation = j.generation and kind = ${inline(encodeOutputKind('map'))} and bucket = 0
    and from_item = 0 and to_item = j.items and seq = 0 and bytes <= ${inline(limits.inlineCharsMax)} and not compressed
    and j.state = 'succeeded' and not (j.reduces or j.gathers or j.has_only_log) and j.results_of is null
    and not exists (select from outputs where job_no = j.no and generation = j.generation and kind = ${inline(encodeOutputKind('map'))}
      and bucket = 0 and from_item = 0 and seq > 0)`;

/** Reads the states and the small results of many jobs in one statement. */
@Injectable()
export class OutcomesRepository {
  constructor(private readonly db: Database) {}

  /** Like a read of output, it waits until the standby has a recent end. */
  async readOutcomes({ jobs, owner }: RequestOf<typeof readOutcomes>): Promise<ReplyOf<typeof readOutcomes>> {
    const rows = await this.db.query<Row>(
      sql`select id, state, (${selectResult}) as result,
        case when finished_at > ${nowMs} - 3600000 then (${standbyWaitSql}) end as confirmed
      from jobs j where id = any(${jobs}) and owner || '' = coalesce(${owner ?? null}, owner)`,
    );
    return { jobs: rows.map(toOutcome) };
  }
}

const toOutcome = ({ id, state, result }: Row): JobOutcome => ({
  job: id,
  state,
  ...(result && isUtf8(result) && { result: result.toString() }),
});
