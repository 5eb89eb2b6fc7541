import { type ClusterClient, readWithFailover } from '@das/api-client';
import {
  type CommandOutcome,
  type OutputObject,
  type OutputStream,
  api,
  outputStreams,
  readOutputBytes,
  splitPages,
} from '@das/contracts';
import { createTagger } from '@das/gnu-options';
import { alignToLines } from '../../core/whole-lines.js';

/** Each piece can overwrite the previous one, so a reader must copy what it keeps. */
export type ReadObject = (object: OutputObject) => AsyncIterable<Uint8Array>;

/** What `--tag`, `-v` and `-t` add to the output of an item. */
export interface Decoration {
  /** Precedes each line. */
  readonly tag: Buffer;
  /** Precede the output of the item. */
  readonly heads: Readonly<Partial<Record<OutputStream, Uint8Array | undefined>>>;
}

/** Prints the streams of one run of an item, and counts their bytes. */
export class RunPrinter {
  readonly printed = { stdout: 0, stderr: 0 };
  readonly #taggers;

  private constructor(
    private readonly writer: BatchWriter,
    tag: Buffer,
  ) {
    this.#taggers = { stdout: createTagger(tag), stderr: createTagger(tag) };
  }

  static async open(writer: BatchWriter, decoration: Decoration | undefined): Promise<RunPrinter> {
    for (const stream of outputStreams) {
      const head = decoration?.heads[stream];
      if (head !== undefined) await writer.write(stream, head);
    }
    return new RunPrinter(writer, decoration?.tag ?? noTag);
  }

  write(stream: OutputStream, bytes: Uint8Array): Promise<void> {
    this.printed[stream] += bytes.length;
    return this.writer.write(stream, this.#taggers[stream](bytes));
  }

  /** Prints those bytes of the result that are not printed yet: first standard output, and then standard error. */
  async finish({ output }: CommandOutcome, readObject: ReadObject): Promise<void> {
    for (const stream of outputStreams) {
      if (this.writer.into[stream] === undefined) continue;
      let toSkip = this.printed[stream];
      for await (const bytes of alignToLines(readOutputBytes(output[stream], readObject))) {
        await this.write(stream, bytes.subarray(toSkip));
        toSkip = Math.max(0, toSkip - bytes.length);
      }
    }
  }
}

const noTag = Buffer.alloc(0);

/** Prints the items that have ended. Its methods throw OutputClosedError, OutputError, and the errors of the cluster. */
export class ItemPrinter {
  constructor(
    readonly writer: BatchWriter,
    private readonly readObject: ReadObject,
    private readonly decorate?: (item: number, slot: number | undefined) => Promise<Decoration>,
  ) {}

  /** Prints what precedes the output of an item. */
  async open(item: number, slot: number | undefined): Promise<RunPrinter> {
    return RunPrinter.open(this.writer, await this.decorate?.(item, slot));
  }

  /** `findBegun` returns the printer that has printed the beginning of a result. */
  async print(
    outcomes: readonly CommandOutcome[],
    findBegun?: (outcome: CommandOutcome) => RunPrinter | undefined,
  ): Promise<void> {
    for (const outcome of outcomes)
      if (outcome.output.skipped !== true)
        await (findBegun?.(outcome) ?? (await this.open(outcome.item, outcome.output.slot))).finish(
          outcome,
          this.readObject,
        );
    await this.writer.flush();
  }
}

export type Write = (bytes: Uint8Array) => Promise<void>;

/** Short pieces are written together, up to this size (bytes). A write for each item would cost more than a short item. */
const batchBytes = 64 * 1024;

/** Writes to two streams in the order of the calls. A stream without a destination is dropped. */
export class BatchWriter {
  #stream: OutputStream = 'stdout';
  #pieces: Uint8Array[] = [];
  #bytes = 0;

  constructor(readonly into: Partial<Record<OutputStream, Write | undefined>>) {}

  async write(stream: OutputStream, bytes: Uint8Array): Promise<void> {
    if (this.into[stream] === undefined || bytes.length === 0) return;
    if (stream !== this.#stream) await this.flush();
    this.#stream = stream;
    const isFull = (this.#bytes += bytes.length) >= batchBytes;
    // The caller may reuse its memory after this call.
    this.#pieces.push(isFull ? bytes : Buffer.from(bytes));
    if (isFull) await this.flush();
  }

  async flush(): Promise<void> {
    const [first, ...more] = this.#pieces;
    this.#pieces = [];
    this.#bytes = 0;
    if (first !== undefined)
      await this.into[this.#stream]?.(more.length === 0 ? first : Buffer.concat([first, ...more]));
  }
}

/** Number of items in one request. An item can have 1 MiB. */
const itemsPerRequest = 200;

/** Returns a function that reads the JSON text of an item. It is fast if items are read in order. */
export function createItemReader(
  client: ClusterClient,
  job: string,
  signal: AbortSignal,
): (item: number) => Promise<string> {
  let known: { readonly from: number; readonly texts: readonly string[] } = { from: 0, texts: [] };
  return async (item) => {
    const text = known.texts[item - known.from];
    if (text !== undefined) return text;
    const texts: string[] = [];
    const body = readWithFailover(client, api.getItems, { job, from: item, limit: itemsPerRequest }, { signal });
    for await (const lines of splitPages(body)) texts.push(...lines);
    known = { from: item, texts };
    if (texts[0] === undefined) throw new Error(`job ${job} has no item ${item + 1}`);
    return texts[0];
  };
}
