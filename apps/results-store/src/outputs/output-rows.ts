import type { OutputRow } from '@das/contracts';
import { type Sql, inline, sql, toTable } from '../database/sql.js';
import { encodeOutputKind } from '../database/codes.js';
import type { FactsRow } from '../jobs/job-rows.js';
import type { StoredBytes } from '../database/compression.js';

/** A row of output that is about to be stored. */
export interface NewOutput {
  readonly job: FactsRow;
  readonly row: OutputRow;
  readonly failed: boolean;
  readonly data: StoredBytes;
  /** Set if the commit of the row has a number: how many numbered commits of the job follow it in the same transaction. */
  readonly laterCommits?: number | undefined;
}

/**
 * Gives numbers to commits, and returns the last number of each job. `jobNos` has one entry for each commit.
 * The counter stays locked until the transaction ends. So the commits of a job become visible in the order of their numbers.
 */
export const createCommitNumbering = (jobNos: readonly number[]): Sql => sql`
  insert into commit_counters as c select no, count(*) from unnest(${jobNos}::int[]) as no group by no order by no
  on conflict (job_no) do update set last_no = c.last_no + excluded.last_no returning job_no, last_no`;

/** Returns the value of `commit_no` for a row with the column `kind`. It must run after {@link createCommitNumbering}. */
export const selectCommitNumber = (jobNo: Sql, laterCommits: Sql): Sql => sql`coalesce((
  select last_no - ${laterCommits} from commit_counters c where c.job_no = ${jobNo} and kind = ${inline(encodeOutputKind('map'))}), 0)`;

/**
 * Sends the bytes of all rows as one binary parameter. The statement divides it into rows. If the parameter were an array of `bytea`, the
 * driver would send it as hexadecimal text, which needs twice the size.
 */
export function createOutputInsert(outputs: readonly NewOutput[]): Sql {
  let offset = 0;
  const heads = outputs.map((output) => {
    const head = toOutputJson(output, offset);
    offset += head.data_length;
    return head;
  });
  const allData = Buffer.concat(outputs.map(({ data }) => data.data));
  return sql`insert into outputs (job_no, generation, kind, bucket, from_item, to_item, seq, bytes, compressed, failed, data, commit_no)
    select job_no, generation, kind, bucket, from_item, to_item, seq, bytes, compressed, failed,
      substring(${allData}::bytea from data_offset + 1 for data_length), ${selectCommitNumber(sql`x.job_no`, sql`later_commits`)}
    from ${toTable(heads, outputRecord)}`;
}

const outputRecord = `job_no int, generation smallint, kind smallint, bucket smallint, from_item bigint, to_item bigint, seq int,
  bytes int, compressed boolean, failed boolean, later_commits int, data_offset int, data_length int`;

const toOutputJson = ({ job, row, failed, data, laterCommits }: NewOutput, offset: number) => ({
  job_no: job.no,
  generation: job.generation,
  kind: encodeOutputKind(row.kind),
  bucket: row.bucket,
  from_item: row.from,
  to_item: row.to,
  seq: row.seq,
  bytes: row.bytes,
  compressed: data.compressed,
  failed,
  later_commits: laterCommits,
  data_offset: offset,
  data_length: data.data.length,
});
