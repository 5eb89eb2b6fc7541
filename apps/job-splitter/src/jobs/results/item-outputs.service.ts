import { Injectable } from '@nestjs/common';
import {
  type CommandOutcome,
  type ItemOutput,
  type JobRecord,
  type OutputFrame,
  type OutputObject,
  type OutputStream,
  hasOutput,
  outputStreams,
  parseCommandOutcome,
  readOutputBytes,
  splitPages,
} from '@das/contracts';
import { UserObjects } from '../../objects/user-objects.js';
import type { ToText } from '../../shared/streaming.js';
import { labelLines } from '../item-lines.js';
import { FollowResultsService } from './follow-results.service.js';
import { ResultsService } from './results.service.js';

const newline = 0x0a;
const quote = 0x22;
const nullLine = Buffer.from('null\n');

/** Converts pages of results with {@link TextResults}. */
async function* toTextPages(pages: AsyncIterable<Uint8Array> | Iterable<Uint8Array>): AsyncGenerator<Uint8Array, void> {
  const text = new TextResults();
  for await (const page of pages) yield text.push(page);
  yield text.end();
}

/**
 * Converts results from JSON to plain text. Strings lose their quotes and escapes, and `null` has no line.
 * Other values, such as errors, stay JSON.
 */
export class TextResults {
  #rest: Buffer = Buffer.alloc(0);

  /** Adds bytes of the result. Returns the text of the lines that are now complete. */
  push(bytes: Uint8Array): Uint8Array {
    const all = Buffer.concat([this.#rest, bytes]);
    const end = all.lastIndexOf(newline) + 1;
    this.#rest = all.subarray(end);
    return toText(all.subarray(0, end));
  }

  /** Returns the last line if it has no line end. */
  end(): Uint8Array {
    return toText(this.#rest);
  }
}

function toText(lines: Buffer): Buffer {
  const out: Buffer[] = [];
  for (let from = 0; from < lines.length;) {
    const end = lines.indexOf(newline, from) + 1 || lines.length;
    const line = lines.subarray(from, end);
    if (line[0] === quote) out.push(Buffer.from(`${JSON.parse(line.toString()) as string}\n`));
    else if (!line.equals(nullLine)) out.push(line);
    from = end;
  }
  return Buffer.concat(out);
}

/** Selects output of a command. `from` is the number of the first byte. If `stream` is set, only its bytes are counted and returned. */
export interface OutputQuery {
  readonly stream?: OutputStream | undefined;
  readonly from: number;
}

/** The frames of short items are sent together, up to this size (bytes). */
const batchBytes = 64 * 1024;

/** Reads what the items of a command have written. With `gone`, a reader follows the job until that function returns true. */
@Injectable()
export class ItemOutputsService {
  constructor(
    private readonly following: FollowResultsService,
    private readonly results: ResultsService,
    private readonly objects: UserObjects,
  ) {}

  /** Yields the items that have ended, in input order. */
  async *readOutcomes(record: JobRecord, gone?: () => boolean): AsyncGenerator<CommandOutcome[], void> {
    for await (const lines of splitPages(this.following.followItems(record, gone)))
      yield lines.map(parseCommandOutcome);
  }

  /** Yields the bytes of the items in input order: for each one its standard output, and then its standard error. */
  async *readFrames(record: JobRecord, query: OutputQuery, gone?: () => boolean): AsyncGenerator<OutputFrame[], void> {
    const streams = query.stream === undefined ? outputStreams : [query.stream];
    let toSkip = query.from;
    let size = 0;
    const batch: OutputFrame[] = [];
    for await (const outcomes of this.readOutcomes(record, gone)) {
      for await (const { stream, data } of this.#expand(record, outcomes, streams)) {
        if (data.length > toSkip) batch.push({ stream, data: data.subarray(toSkip) });
        toSkip = Math.max(0, toSkip - data.length);
        if ((size += data.length) < batchBytes) continue;
        size = 0;
        yield batch.splice(0);
      }
      yield batch.splice(0);
    }
  }

  /** Returns how the result of a job becomes plain text. For a command, that is its standard output. */
  chooseText(record: JobRecord, gone?: () => boolean): ToText {
    return hasOutput(record.spec) ? () => this.#readStandardOutput(record, gone) : toTextPages;
  }

  /** Returns a function that finds the output of a failed item. The calls must be in the order of the items. */
  createFailureReader(record: JobRecord): (item: number) => Promise<ItemOutput | undefined> {
    let known = new Map<number, string>();
    return async (item) => {
      if (record.spec.command === undefined) return undefined;
      if (!known.has(item)) known = await this.#readErrorLines(record, item);
      const line = known.get(item);
      return line === undefined ? undefined : parseCommandOutcome(line).output;
    };
  }

  /** Returns the lines of the failed items on the page that begins with an item. Such a line is always one row. */
  async #readErrorLines(record: JobRecord, first: number): Promise<Map<number, string>> {
    const { body, raw } = await this.results.readRows(record, { from: first, seq: -1 });
    const lines = new Map<number, string>();
    let at = 0;
    for (const row of body.rows) {
      const bytes = raw.subarray(at, (at += row.bytes));
      if (row.failed) lines.set(row.from, labelLines([row], bytes, { item: row.from, isOpen: false }).bytes.toString());
    }
    return lines;
  }

  async *#readStandardOutput(record: JobRecord, gone?: () => boolean): AsyncGenerator<Uint8Array, void> {
    for await (const frames of this.readFrames(record, { stream: 'stdout', from: 0 }, gone))
      yield Buffer.concat(frames.map(({ data }) => data));
  }

  async *#expand(record: JobRecord, outcomes: readonly CommandOutcome[], streams: readonly OutputStream[]) {
    const readObject = (object: OutputObject) => this.objects.readOfJob(record.spec.job, object);
    for (const { output } of outcomes)
      for (const stream of streams)
        for await (const data of readOutputBytes(output[stream], readObject)) yield { stream, data };
  }
}
