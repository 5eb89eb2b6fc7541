import { type CommandOutcome, type JobEvent, type OutputStream, nameItem, outputStreams } from '@das/contracts';
import type { Cancel, Clock } from '@das/kernel';
import { measureLines } from '@das/gnu-options';
import type { ItemPrinter, RunPrinter } from './item-printer.js';

/** Time for which the lines of an item wait for the earlier items (ms). So short items still appear in their order. */
const orderMs = 1_000;
/** Maximum size of the output that waits in memory (bytes). Further output of a stream appears when its item has ended. */
const heldBytesMax = 32 * 1024 * 1024;

/** What has arrived of one run of an item. */
interface LiveRun {
  readonly slot: number | undefined;
  readonly received: Record<OutputStream, number>;
  readonly held: Record<OutputStream, Buffer[]>;
  readonly cancel: Cancel;
  printer?: RunPrinter;
  isDue?: true;
}

interface LiveContext {
  readonly clock: Clock;
  /** The lines of an item wait until all earlier items have ended. */
  readonly keepsOrder: boolean;
  readonly note: (message: string) => void;
  /** Gets the error of a write that no caller awaits. */
  readonly onError: (error: unknown) => void;
}

/** Prints whole lines of items while they run. The events are only a preview: the result of an item supplies the rest (ADR 24). */
export class LivePrinter {
  /** By item and run. */
  readonly #runs = new Map<number, Map<string, LiveRun>>();
  /** The first item whose result is not printed. */
  #next = 0;
  #heldBytes = 0;
  #queue: Promise<void> = Promise.resolve();

  constructor(
    private readonly printer: ItemPrinter,
    private readonly context: LiveContext,
  ) {}

  add({ run: id, slot, pieces }: Extract<JobEvent, { event: 'output' }>): void {
    for (const { item, stream, from, base64 } of pieces) {
      if (item < this.#next) continue;
      const run = this.#find(item, id, slot);
      const bytes = Buffer.from(base64, 'base64');
      if (from !== run.received[stream] || this.#heldBytes + bytes.length > heldBytesMax) continue;
      run.received[stream] += bytes.length;
      run.held[stream].push(bytes);
      this.#heldBytes += bytes.length;
    }
    for (const item of new Set(pieces.map((piece) => piece.item))) this.#schedule(item);
  }

  /** Prints the rest of items that have ended. @throws like {@link ItemPrinter}. */
  print(outcomes: readonly CommandOutcome[]): Promise<void> {
    this.#queue = this.#queue.then(async () => {
      this.#next = (outcomes.at(-1)?.item ?? this.#next - 1) + 1;
      await this.printer.print(outcomes, (outcome) => this.#takeBegun(outcome));
      await this.#release(this.#next);
    });
    return this.#queue;
  }

  close(): void {
    this.#next = Infinity;
    for (const item of [...this.#runs.keys()]) this.#forget(item);
  }

  #find(item: number, id: string, slot: number | undefined): LiveRun {
    const runs = this.#runs.get(item) ?? new Map<string, LiveRun>();
    const onDue = (): void => ((run.isDue = true), this.#schedule(item));
    const run: LiveRun = runs.get(id) ?? {
      slot,
      received: { stdout: 0, stderr: 0 },
      held: { stdout: [], stderr: [] },
      cancel: this.context.keepsOrder ? () => undefined : this.context.clock.callAfter(orderMs, onDue),
    };
    this.#runs.set(item, runs.set(id, run));
    return run;
  }

  #schedule(item: number): void {
    this.#queue = this.#queue.then(() => this.#release(item));
    this.#queue.catch(this.context.onError);
  }

  /** Prints the whole lines of an item, if it is its turn. */
  async #release(item: number): Promise<void> {
    for (const run of this.#runs.get(item)?.values() ?? []) {
      if (item !== this.#next && run.isDue !== true) continue;
      for (const stream of outputStreams) {
        const lines = this.#takeLines(run.held[stream]);
        if (lines === undefined) continue;
        if (run.printer === undefined) this.#noteRepetition(item);
        await (run.printer ??= await this.printer.open(item, run.slot)).write(stream, lines);
      }
    }
    await this.printer.writer.flush();
  }

  #takeLines(held: Buffer[]): Buffer | undefined {
    const count = held.findLastIndex((bytes) => measureLines(bytes) > 0) + 1;
    if (count === 0) return undefined;
    const all = Buffer.concat(held.splice(0, count));
    const length = measureLines(all);
    held.unshift(Buffer.from(all.subarray(length)));
    this.#heldBytes -= length;
    return all.subarray(0, length);
  }

  #takeBegun({ item, output }: CommandOutcome): RunPrinter | undefined {
    const printer = this.#runs.get(item)?.get(output.run ?? '')?.printer;
    if (printer === undefined) this.#noteRepetition(item);
    this.#forget(item);
    return printer;
  }

  #noteRepetition(item: number): void {
    if ([...(this.#runs.get(item)?.values() ?? [])].some(({ printer }) => printer !== undefined))
      this.context.note(`${nameItem(item)} runs again, so its lines can repeat`);
  }

  #forget(item: number): void {
    for (const { cancel, held } of this.#runs.get(item)?.values() ?? []) {
      cancel();
      for (const bytes of [...held.stdout, ...held.stderr]) this.#heldBytes -= bytes.length;
    }
    this.#runs.delete(item);
  }
}
