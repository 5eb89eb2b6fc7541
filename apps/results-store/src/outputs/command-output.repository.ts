import {
  type CommandRun,
  type ReplyOf,
  type RequestOf,
  type appendCommandOutput,
  limits,
  type readCommandOutput,
} from '@das/contracts';
import { toCommandRun } from '@das/store-core';
import { Injectable } from '@nestjs/common';
import type { TypedReply } from '@das/messaging';
import { encodeOutputKind } from '../database/codes.js';
import { compress, decompress } from '../database/compression.js';
import { Database } from '../database/database.service.js';
import { type Sql, inline, nowMs, sql } from '../database/sql.js';
import { requireRow } from '../jobs/job-rows.js';
import type { JobEntity } from '../jobs/job.entity.js';

const kind = inline(encodeOutputKind('command'));
const pageBytesMax = inline(limits.pageBytesMax);

interface OutputRow extends Pick<JobEntity, 'state' | 'finished_at'> {
  readonly command: CommandRun | Record<string, never> | null;
  readonly now: number;
  readonly from: number | null;
  readonly stdoutBytes: number;
  readonly filled: number;
  readonly compressed: boolean;
  readonly data: Buffer;
}

/** Maximum number of rows in one page. */
const rowsMax = 1_024;

/** SQL expressions for the position of a row's first byte: in both streams together, or within one stream. */
const positions = { both: sql`from_item`, stdout: sql`to_item`, stderr: sql`(from_item - to_item)` };

/**
 * Selects one page of rows. It starts with the last row that begins at or before the requested byte. It ends with the first row that
 * exceeds the size of a page. This last row only shows that more output follows, so its data is omitted.
 * The same statement reads the job. So if the job shows that the command has ended, the output is complete.
 */
const selectRows = (job: string, position: Sql, from: number): Sql => sql`
  select j.state, j.finished_at, j.command, ${nowMs} as now, page.* from jobs j left join lateral (
    select from_item as "from", to_item as "stdoutBytes", compressed, filled,
      case when filled <= ${pageBytesMax} or filled = bytes then data end as data from (
      select *, sum(bytes) over (order by from_item rows unbounded preceding)::bigint as filled from (
        select * from outputs where job_no = j.no and generation = j.generation and kind = ${kind} and bucket = 0
          and from_item >= coalesce((select max(from_item) from outputs where job_no = j.no and generation = j.generation
            and kind = ${kind} and bucket = 0 and ${position} <= ${from}), 0)
        order by from_item limit ${inline(rowsMax + 1)}) as rows) as filling
    where filled - bytes <= ${pageBytesMax}) as page on true
  where j.id = ${job} order by "from"`;

/**
 * Output of commands is stored in the table `outputs`. `from_item` is the number of bytes that the command wrote before this row, and
 * `to_item` is the number of those bytes that went to the standard output. So a reader can start at any byte, counted over both streams or
 * within one of them.
 */
@Injectable()
export class CommandOutputRepository {
  constructor(private readonly db: Database) {}

  async appendCommandOutput(
    { job, from, stdoutBytes, run }: RequestOf<typeof appendCommandOutput>,
    raw: Uint8Array,
  ): Promise<ReplyOf<typeof appendCommandOutput>> {
    const { compressed, data } = await compress(raw);
    return this.db.runTransaction(async (query) => {
      const [found] = await query<{ no: number; generation: number; now: number }>(
        sql`select no, generation, ${nowMs} as now from jobs where id = ${job} for key share`,
      );
      if (found === undefined) return { outcome: 'jobDeleted' };
      if (raw.length > 0)
        await query(
          sql`insert into outputs (job_no, generation, kind, bucket, from_item, to_item, seq, bytes, compressed, failed, data)
         values (${found.no}, ${found.generation}, ${kind}, 0, ${from}, ${stdoutBytes}, 0, ${raw.length}, ${compressed}, false,
           ${Buffer.from(data.buffer, data.byteOffset, data.length)}) on conflict do nothing`,
        );
      // A repeated request can arrive after newer ones. It must not replace the result of the command.
      if (run !== undefined)
        await query(
          sql`update jobs set command = ${toCommandRun(run, found.now)} where no = ${found.no} and command->'endedAt' is null`,
        );
      return { outcome: 'stored' };
    });
  }

  async readCommandOutput({
    job,
    from,
    stream,
  }: RequestOf<typeof readCommandOutput>): Promise<TypedReply<ReplyOf<typeof readCommandOutput>>> {
    const found = await this.db.query<OutputRow>(selectRows(job, positions[stream ?? 'both'], from));
    const { state, finished_at: endedAt, command, now } = requireRow(job, found[0]);
    const rows = found.filter((row) => row.from !== null);
    const page = rows.slice(0, rowsMax).filter(({ filled }, i) => i === 0 || filled <= limits.pageBytesMax);
    return {
      body: {
        from: page[0]?.from ?? 0,
        stdoutBytes: page[0]?.stdoutBytes ?? 0,
        more: page.length < rows.length,
        state,
        ...(command !== null && 'startedAt' in command && { run: command as CommandRun }),
        ...(endedAt !== null && { endedAgoMs: Math.max(0, now - endedAt) }),
      },
      raw: Buffer.concat(await Promise.all(page.map(decompress))),
    };
  }
}
