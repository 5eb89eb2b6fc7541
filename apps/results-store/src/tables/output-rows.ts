import type { OutputRow } from '@das/contracts';
import { type Sql, sql, toTable } from '../database/sql.js';
import { encodeOutputKind } from './codes.js';
import type { FactsRow } from './job-rows.js';
import type { Packed } from './pack.js';

/** A row of output that is about to be stored. */
export interface NewOutput {
  readonly job: FactsRow;
  readonly row: OutputRow;
  readonly failed: boolean;
  readonly data: Packed;
}

/**
 * Sends the bytes of all rows as one binary parameter. The statement divides it into rows. If the parameter were an array of `bytea`, the
 * driver would send it as hexadecimal text, which needs twice the size.
 */
export function createOutputInsert(outputs: readonly NewOutput[]): Sql {
  let offset = 0;
  const heads = outputs.map(({ job, row, failed, data }) => {
    const place = { o: offset, l: data.data.length };
    offset += data.data.length;
    const key = { j: job.no, g: job.generation, k: encodeOutputKind(row.kind), b: row.bucket, f: row.from, t: row.to };
    return { ...key, s: row.seq, n: row.bytes, p: data.packed, e: failed, ...place };
  });
  const bytes = Buffer.concat(outputs.map(({ data }) => data.data));
  const columns =
    'j int, g smallint, k smallint, b smallint, f bigint, t bigint, s int, n int, p boolean, e boolean, o int, l int';
  return sql`insert into outputs (job_no, generation, kind, bucket, from_item, to_item, seq, bytes, packed, failed, data)
    select j, g, k, b, f, t, s, n, p, e, substring(${bytes}::bytea from o + 1 for l) from ${toTable(heads, columns)}`;
}
