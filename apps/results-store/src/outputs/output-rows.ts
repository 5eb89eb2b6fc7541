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
  const heads = outputs.map(({ job, row, failed, data, laterCommits }) => {
    const place = { o: offset, l: data.data.length };
    offset += data.data.length;
    const key = {
      j: job.no,
      g: job.generation,
      kind: encodeOutputKind(row.kind),
      b: row.bucket,
      f: row.from,
      t: row.to,
    };
    return { ...key, s: row.seq, n: row.bytes, p: data.compressed, e: failed, later: laterCommits, ...place };
  });
  const bytes = Buffer.concat(outputs.map(({ data }) => data.data));
  const columns =
    'j int, g smallint, kind smallint, later int, b smallint, f bigint, t bigint, s int, n int, p boolean, e boolean, o int, l int';
  return sql`insert into outputs (job_no, generation, kind, bucket, from_item, to_item, seq, bytes, compressed, failed, data, commit_no)
    select j, g, kind, b, f, t, s, n, p, e, substring(${bytes}::bytea from o + 1 for l), ${selectCommitNumber(sql`j`, sql`later`)}
    from ${toTable(heads, columns)}`;
}
