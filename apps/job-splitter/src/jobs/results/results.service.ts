import { Injectable } from '@nestjs/common';
import { Fault, type JobRecord, type ReplyOf, readOutput, getResultKind, isJobEnded } from '@das/contracts';
import { type RowPosition } from '@das/store-core';
import type { TypedReply } from '@das/messaging';
import { StoreClient } from '@das/store-client';
import { type BytesPage, readPages } from '../../shared/read-pages.js';
import { NoResultFault } from '../problem.js';
import { toFailure } from '../view.js';
import { parseCursor } from './cursor.js';

export type RowsPage = TypedReply<ReplyOf<typeof readOutput>>;

/** Reads results from committed rows. REST, NATS and `?wait` return the same bytes on every node. */
@Injectable()
export class ResultsService {
  constructor(private readonly store: StoreClient) {}

  /**
   * Returns one page of the result of an ended job: NDJSON, byte for byte as the workers wrote it. A cursor is the position of the last
   * returned row: `<from>.<seq>`.
   * @throws Fault REQUEST_INVALID if the cursor is not valid; the faults of {@link withResult}.
   */
  async readPage(record: JobRecord, cursor: string | undefined): Promise<BytesPage<string>> {
    const [from, seq = 0] = cursor === undefined ? [] : parseCursor(cursor, 2);
    const page = await this.readRows(withResult(record), from === undefined ? undefined : { from, seq });
    const last = page.body.rows.at(-1);
    const next = page.body.more && last !== undefined ? `${last.from}.${last.seq}` : undefined;
    return { bytes: page.raw, next };
  }

  /** Yields the complete result of an ended job. Keeps one page in memory. After the first page, retries while the store is unavailable. */
  readAll(record: JobRecord): AsyncGenerator<Uint8Array, void> {
    return readPages(this.store, (cursor: string | undefined) => this.readPage(record, cursor));
  }

  /**
   * Returns committed rows after a position. `contiguousFrom` is the number of the next expected item. If it is set, the rows end before
   * the first missing item.
   */
  readRows({ spec }: JobRecord, after: RowPosition | undefined, contiguousFrom?: number): Promise<RowsPage> {
    const request = { job: spec.job, kind: getResultKind(spec.functions), bucket: 0, skipFailed: false, after };
    return this.store.ask(readOutput, contiguousFrom === undefined ? request : { ...request, contiguousFrom });
  }
}

/**
 * Returns the job if it has a result.
 * @throws Fault JOB_UNFINISHED; NoResultFault.
 */
export function withResult(record: JobRecord): JobRecord {
  const job = record.spec.job;
  if (!isJobEnded(record.state)) {
    throw new Fault('JOB_UNFINISHED', `job ${job} is ${record.state}`, {
      hint: 'set waitMs to wait for the end of the job, or partial to read what is done; over REST, ?follow streams the results',
      annotations: [{ code: 'restHint' }],
    });
  }
  if (record.state !== 'succeeded') throw new NoResultFault(job, toFailure(record), record.state);
  return record;
}
