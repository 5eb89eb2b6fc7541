import { Fault, type JobRecord, type RequestOf, api, getResultKind, isJobEnded } from '@das/contracts';
import { StoreClient } from '@das/store-client';
import { Controller, Res } from '@nestjs/common';
import type { Response } from 'express';
import { Serves } from '../../operations/serves.js';
import { apiLimits } from '../../shared/config.js';
import { readPages } from '../../shared/read-pages.js';
import { endAtRestart } from '../../shared/restarts.js';
import { sendLines, sendPages, startStream } from '../../shared/streaming.js';
import { readItemTexts, toShownItem } from '../item-texts.js';
import { FollowResults } from './follow-results.js';
import { PartialResults } from './partial-results.js';
import { Results, withResult } from './results.js';
import { type Pair, Table, formatRow } from './rows.js';

type Request = RequestOf<typeof api.getRows>;
type Bytes = AsyncIterable<Uint8Array>;

/** Maximum number of rows whose items are in memory together. */
const batchMax = 500;
const failureStart = '{"$failed":';
const tables = { csv: [',', 'text/csv'], tsv: ['\t', 'text/tab-separated-values'] } as const;

/** The results of jobs together with their items. */
@Controller()
export class RowsController {
  constructor(
    private readonly store: StoreClient,
    private readonly results: Results,
    private readonly following: FollowResults,
    private readonly partial: PartialResults,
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
    const [delimiter, type] = tables[format];
    if (!startStream(response.status(200).type(type))) return;
    const table = new Table(delimiter);
    for await (const pairs of read()) {
      if (response.destroyed) return;
      for (const pair of pairs) table.learn(pair);
    }
    response.write(table.formatHeader());
    await sendPages(
      response,
      formatPages(read(), (pair) => table.formatRow(pair)),
    );
  }

  #readResults(record: JobRecord, { follow, partial }: Request, response: Response): Bytes {
    if (follow) return this.following.follow(record, () => response.destroyed);
    if (!partial) return this.results.readAll(record);
    return readPages(this.store, (cursor: string | undefined) => this.partial.readPage(record, cursor));
  }

  /** Yields results with their items. The lines of partial results contain the numbers of their items. Other lines are counted. */
  async *#readPairs(record: JobRecord, results: Bytes, isPartial: boolean): AsyncGenerator<Pair[], void> {
    const hasItems = isPartial || getResultKind(record.spec.functions) === 'map';
    let count = 0;
    for await (const lines of readLineBatches(results)) {
      const numbered = lines.map((line) => (isPartial ? parsePartial(line) : { number: count++, result: line }));
      // The report of a failed job ends the stream of a running job, and belongs to no item.
      const own = isJobEnded(record.state) ? numbered : numbered.filter(({ result }) => !isFailure(result));
      const numbers = hasItems ? own.map(({ number }) => number) : [];
      const items = await this.store.retry(apiLimits.storeAwayMaxMs, () => readItemTexts(this.store, record, numbers));
      yield numbered.map(({ number, result }) => ({ item: toShownItem(record, items.get(number)), result }));
    }
  }
}

const isFailure = (line: string): boolean => line.startsWith(failureStart);

/** @throws Fault REQUEST_INVALID, JOB_UNFINISHED; NoResultFault. */
function checkRequest({ format, follow, partial }: Request, record: JobRecord): void {
  const hasEnded = isJobEnded(record.state);
  if (follow && (partial || format !== 'ndjson'))
    throw new Fault('REQUEST_INVALID', 'follow cannot be used with partial, csv or tsv', { field: 'follow' });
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

function parsePartial(line: string): { number: number; result: string } {
  const [head = '', number] = /^\{"item":(\d+),"value":/.exec(line) ?? [];
  return { number: Number(number), result: line.slice(head.length, -1) };
}

async function* readLineBatches(pages: Bytes): AsyncGenerator<string[], void> {
  const decoder = new TextDecoder();
  let rest = '';
  for await (const page of pages) {
    const lines = decoder.decode(page, { stream: true }).split('\n');
    lines[0] = rest + lines[0];
    rest = lines.pop() ?? '';
    for (let at = 0; at < lines.length; at += batchMax) yield lines.slice(at, at + batchMax);
  }
}

async function* formatPages(batches: AsyncIterable<Pair[]>, format: (pair: Pair) => string): Bytes {
  for await (const pairs of batches) yield Buffer.from(pairs.map(format).join(''));
}
