import { type CommandOutcome, type OutputStream, outputStreams, readOutputBytes } from '@das/contracts';
import { createTagger } from '../../core/output/tag-lines.js';
import type { BatchWriter } from './batch-writer.js';

export type ReadObject = (sha256: string) => AsyncIterable<Uint8Array>;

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
      for await (const bytes of readOutputBytes(output[stream], readObject)) {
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
