import {
  Fault,
  type JobRecord,
  type RequestOf,
  api,
  getResultKind,
  guardedCellsHeader,
  hasOutput,
  isJobEnded,
  splitPages,
  toOutcomeRow,
} from '@das/contracts';
import { type Pair, TableError, formatRow, writeTable } from '@das/input';
import type { Clock } from '@das/kernel';
import { CLOCK } from '@das/platform';
import { StoreClient } from '@das/store-client';
import { Controller, Inject, Res } from '@nestjs/common';
import type { Response } from 'express';
import { Serves } from '../../operations/serves.js';
import { apiLimits } from '../../shared/config.js';
import { endAtRestart } from '../../shared/restarts.js';
import { sendLines, sendPages } from '../../shared/streaming.js';
import { readItemTexts, toShownItem } from '../item-texts.js';
import { FollowResultsService } from './follow-results.service.js';
import { ItemOutputsService } from './item-outputs.service.js';
import { type ItemResult, PartialResultsService } from './partial-results.service.js';
import { ResultsService, withResult } from './results.service.js';

type Request = RequestOf<typeof api.getRows>;
type Pages = AsyncIterable<ItemResult[]>;

/** Maximum number of rows whose items are in memory together. */
const batchMax = 500;
const failureStart = '{"$failed":';
const mediaTypes = {
  csv: 'text/csv',
  tsv: 'text/tab-separated-values',
  xlsx: 'application/vnd.openxmlformats-officedocument.spreadsheetml.sheet',
  parquet: 'application/vnd.apache.parquet',
};
/** The headers of a table wait this long for a refusal (ms). A client waits 20 s for them. A later refusal closes the connection. */
const refusalWaitMs = 10_000;

/** The results of jobs together with their items. */
@Controller()
export class RowsController {
  constructor(
    private readonly store: StoreClient,
    private readonly results: ResultsService,
    private readonly following: FollowResultsService,
    private readonly partial: PartialResultsService,
    private readonly output: ItemOutputsService,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {}

  @Serves(api.getRows)
  async get(request: Request, @Res() response: Response): Promise<void> {
    const { format, follow, partial } = request;
    const { record } = await this.store.readJob(request.job);
    checkRequest(request, record);
    // The first page shows whether the job has results of single items, before the response starts.
    if (partial) await this.partial.readPage(record, undefined);
    const read = () => this.#readPairs(record, this.#readResults(record, request, response), partial);
    if (format === 'ndjson') {
      const toLine = (pair: Pair) =>
        follow && pair.item === undefined && isFailure(pair.result) ? `${pair.result}\n` : formatRow(pair);
      return void (await sendLines(response, endAtRestart(formatPages(read(), toLine)), { isLive: true }));
    }
    const { rawCells, byteOrderMark } = request;
    const { input } = record.spec;
    const own = input.kind === 'blocks' ? input.table : undefined;
    const form = { ...own, hasByteOrderMark: byteOrderMark ?? own?.hasByteOrderMark };
    const onGuarded = (count: number | 'unknown'): void => {
      const isGuarded = rawCells !== true && (format === 'csv' || format === 'tsv');
      if (isGuarded && !response.headersSent) response.setHeader(guardedCellsHeader, count);
    };
    const cancel = this.clock.callAfter(refusalWaitMs, () => {
      onGuarded('unknown');
      response.flushHeaders();
    });
    const readAll = () => readWhileOpen(partial ? markMissing(read(), record) : read(), response);
    try {
      await sendPages(
        response.status(200).type(mediaTypes[format]),
        writeTable(format, readAll, { form, rawCells, onGuarded }),
      );
    } catch (thrown) {
      if (!(thrown instanceof TableError)) throw thrown;
      throw new Fault('REQUEST_INVALID', `the result cannot be written as ${format}: ${thrown.message}`, {
        hint: `JSON lines hold every value: das results ${record.spec.job} --with-items --output results.jsonl`,
      });
    } finally {
      cancel();
    }
  }

  /** Partial results contain the numbers of their items. Other results are counted. */
  async *#readResults(record: JobRecord, { format, follow, partial }: Request, response: Response): Pages {
    if (hasOutput(record.spec)) {
      const gone = follow ? () => response.destroyed : undefined;
      for await (const outcomes of this.output.readOutcomes(record, gone))
        yield outcomes.map((outcome) => ({ item: outcome.item, result: JSON.stringify(toOutcomeRow(outcome)) }));
      return;
    }
    if (partial) {
      for await (const page of this.partial.readAll(record, format !== 'ndjson'))
        yield page.map(({ item, result, ...row }) => ({
          item,
          result: row.isFailure ? `{"$error":${result}}` : result,
        }));
      return;
    }
    const bytes = follow ? this.following.follow(record, () => response.destroyed) : this.results.readAll(record);
    let count = 0;
    for await (const lines of splitPages(bytes)) yield lines.map((result) => ({ item: count++, result }));
  }

  /** Yields results with their items. */
  async *#readPairs(record: JobRecord, pages: Pages, isPartial: boolean): AsyncGenerator<Pair[], void> {
    const hasItems = isPartial || getResultKind(record.spec.functions) === 'map';
    for await (const page of pages)
      for (let at = 0; at < page.length; at += batchMax) {
        const batch = page.slice(at, at + batchMax);
        // The report of a failed job ends the stream of a running job, and belongs to no item.
        const own = isJobEnded(record.state) ? batch : batch.filter(({ result }) => !isFailure(result));
        const items = hasItems ? own.map(({ item }) => item) : [];
        const texts = await this.store.retry(apiLimits.storeAwayMaxMs, () => readItemTexts(this.store, record, items));
        yield batch.map(({ item, result }) => ({ item: toShownItem(record, texts.get(item)), result }));
      }
  }
}

const isFailure = (line: string): boolean => line.startsWith(failureStart);

/** @throws Fault REQUEST_INVALID, JOB_UNFINISHED; NoResultFault. */
function checkRequest({ format, follow, partial }: Request, record: JobRecord): void {
  const hasEnded = isJobEnded(record.state);
  if (follow && ((partial && !hasOutput(record.spec)) || format !== 'ndjson'))
    throw new Fault('REQUEST_INVALID', 'follow cannot be used with a table, or with partial for a script', {
      field: 'follow',
    });
  if (!partial && (hasEnded || !follow)) withResult(record);
  if (partial && format !== 'ndjson' && !hasEnded)
    throw new Fault(
      'JOB_UNFINISHED',
      `job ${record.spec.job} is ${record.state}, so the columns of its table can still change`,
      {
        hint: 'wait for its end, or get the rows as NDJSON (--with-items)',
      },
    );
}

/** Adds a last row that counts the items without an outcome. They get no rows of their own, because a range can have billions. */
async function* markMissing(batches: AsyncIterable<Pair[]>, { items, state }: JobRecord): AsyncIterable<Pair[]> {
  let missing = items;
  for await (const pairs of batches) {
    missing -= pairs.length;
    yield pairs;
  }
  if (missing <= 0 || state === 'succeeded') return;
  const message = `the job ${state === 'failed' ? 'failed' : 'was cancelled'} before ${missing} of its ${items} items had ended`;
  yield [{ item: undefined, result: JSON.stringify({ $error: { message } }) }];
}

async function* readWhileOpen(batches: AsyncIterable<Pair[]>, response: Response): AsyncIterable<Pair[]> {
  for await (const pairs of batches) {
    if (response.destroyed) return;
    yield pairs;
  }
}

async function* formatPages(batches: AsyncIterable<Pair[]>, format: (pair: Pair) => string): AsyncIterable<Uint8Array> {
  for await (const pairs of batches) yield Buffer.from(pairs.map(format).join(''));
}
