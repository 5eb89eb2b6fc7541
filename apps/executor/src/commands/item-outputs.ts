import { StringDecoder } from 'node:string_decoder';
import { type ItemEnding, type ItemOutput, type OutputStream, nameItem } from '@das/contracts';
import { cutLines } from '@das/workers';
import type { Upload } from '../files/upload.js';
import type { MaskedStream, SecretMask } from '@das/environments';
import type { LiveOutput } from './live-output.js';
import { StreamCollector } from './stream-collector.js';

/** A command that writes this much after its output was refused is stopped (bytes). A shorter one ends by itself. */
const lostBytesMax = 4 * 1024 * 1024;
/** The output of failed items is a part of the commit, which must fit into one message. Further output becomes objects (bytes of JSON). */
const failedInlineBytesMax = 384 * 1024;

export interface OutputsContext {
  readonly startUpload: () => Upload;
  readonly mask: SecretMask;
  /** Fields that every result gets. */
  readonly origin: Pick<ItemOutput, 'node' | 'run'>;
  readonly live: LiveOutput | undefined;
  /** Adds lines to the log of the job. It takes at most `logBytesMax` of one item. */
  readonly log: (text: string) => void;
  readonly logBytesMax: number;
  readonly findItemText: (item: number) => string | undefined;
  /** Stops the worker, because the output of this item cannot be stored. */
  readonly onLost: (item: number) => void;
}

interface RunningItem extends Record<OutputStream, StreamCollector> {
  /** Only standard error is masked. Standard output is the data that the person has asked for. */
  readonly mask: MaskedStream;
  log?: ItemLog;
}

/** Collects what the commands of one attempt write, until their items are reported (ADR 24). */
export class ItemOutputs {
  readonly #items = new Map<number, RunningItem>();
  #failedInlineBytes = 0;
  /** True if a client has possibly printed output of this attempt. */
  hasLiveOutput = false;

  constructor(private readonly context: OutputsContext) {}

  has(item: number): boolean {
    return this.#items.has(item);
  }

  /** If this returns a promise, the worker must wait for it. */
  add(item: number, stream: OutputStream, bytes: Uint8Array): void | Promise<void> {
    const running = this.#items.get(item) ?? this.#create();
    this.#items.set(item, running);
    if (stream === 'stdout') return this.#addBytes(item, running, stream, bytes);
    return this.#addErrors(item, running, running.mask.add(Buffer.from(bytes).toString('latin1')));
  }

  /** Returns the result of an item, and forgets the item. Only a result with an object needs a wait. Rejects with the fault of the storage. */
  take(item: number, ending: ItemEnding | undefined, hasFailed: boolean): ItemOutput | Promise<ItemOutput> {
    const running = this.#end(item);
    const rest = { ...ending, ...this.context.origin };
    const [stdout, stderr] = [running.stdout, running.stderr].map((stream) => this.#toInline(stream, hasFailed));
    if (stdout !== undefined && stderr !== undefined) return { stdout, stderr, ...rest };
    const storing = Promise.all([stdout ?? running.stdout.toObject(), stderr ?? running.stderr.toObject()]);
    return storing.then(([out, errors]) => ({ stdout: out, stderr: errors, ...rest }));
  }

  /** Ends the attempt. The output of items that were not reported is dropped, because they run again. */
  close(): void {
    for (const item of [...this.#items.keys()]) {
      const { stdout, stderr } = this.#end(item);
      stdout.discard();
      stderr.discard();
    }
    this.context.live?.flush();
  }

  #create(): RunningItem {
    const { startUpload, mask } = this.context;
    const stdout = new StreamCollector(startUpload);
    const stderr = new StreamCollector(startUpload);
    return { stdout, stderr, mask: mask.createStream('latin1') };
  }

  #end(item: number): RunningItem {
    const running = this.#items.get(item) ?? this.#create();
    this.#items.delete(item);
    // The rest is shorter than a secret, so nothing must wait for it.
    void this.#addErrors(item, running, running.mask.end());
    running.log?.end();
    return running;
  }

  #toInline(stream: StreamCollector, hasFailed: boolean): ItemOutput['stdout'] | undefined {
    const inline = stream.toInline();
    if (!hasFailed || inline === undefined || inline === '') return inline;
    const bytes = this.#failedInlineBytes + Buffer.byteLength(JSON.stringify(inline));
    if (bytes > failedInlineBytesMax) return undefined;
    this.#failedInlineBytes = bytes;
    return inline;
  }

  #addErrors(item: number, running: RunningItem, latin1: string): void | Promise<void> {
    if (latin1 === '') return;
    const { log, logBytesMax, findItemText } = this.context;
    const bytes = Buffer.from(latin1, 'latin1');
    running.log ??= new ItemLog(formatItemLabel(item, findItemText(item)), log);
    if (running.stderr.bytes <= logBytesMax) running.log.add(bytes);
    return this.#addBytes(item, running, 'stderr', bytes);
  }

  #addBytes(item: number, running: RunningItem, stream: OutputStream, bytes: Uint8Array): void | Promise<void> {
    const collector = running[stream];
    this.hasLiveOutput = this.context.live !== undefined;
    const showing = this.context.live?.add({ item, stream, from: collector.bytes }, bytes);
    const storing = collector.add(bytes);
    if (collector.lostBytes > lostBytesMax) this.context.onLost(item);
    return showing === undefined ? storing : showing.then(() => storing);
  }
}

const labelCharsMax = 60;

/** Returns a text such as `item 4 (src/a.c): `, by which `das run` groups lines. A long path keeps its end. */
function formatItemLabel(item: number, given = ''): string {
  const text = given.trim().replace(/\s+/g, ' ');
  if (text === '' || text === String(item + 1)) return `${nameItem(item)}: `;
  return `${nameItem(item)} (${text.length <= labelCharsMax ? text : `...${text.slice(-labelCharsMax)}`}): `;
}

/** Turns the standard error of one item into whole lines with its label, because items that run at once share the log. */
class ItemLog {
  readonly #decoder = new StringDecoder();
  #rest = '';

  constructor(
    private readonly label: string,
    private readonly write: (text: string) => void,
  ) {}

  add(bytes: Uint8Array): void {
    const { lines, rest } = cutLines(this.#rest, this.#decoder.write(bytes));
    this.#rest = rest;
    this.#writeLines(lines);
  }

  end(): void {
    const last = this.#rest + this.#decoder.end();
    this.#writeLines(last === '' ? [] : [last]);
  }

  /** A reader shows only the text after the last carriage return, so that text needs the label too. */
  #writeLines(lines: readonly string[]): void {
    const { label } = this;
    if (lines.length > 0)
      this.write(lines.map((line) => `${label}${line.replace(/\r(?!$)/g, () => `\r${label}`)}\n`).join(''));
  }
}
