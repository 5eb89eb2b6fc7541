import type { Duplex } from 'node:stream';
import type { Exit } from '@das/sandbox';
import { createProtocolViolation } from '../core/failures.js';
import type { PlacedRun, PlacedSink, PlacedWork, Places } from '../ports/places.js';
import type { WorkerStateFile } from '../ports/runtime.js';
import type { ExecutorMessage } from './executor-messages.js';
import type { Frame } from './frames.js';
import { type Controls, RunReceiver } from './run-receiver.js';
import { bytesMaxByLetter, workerMessages } from './worker-messages.js';

/** [u64 ID][u32 length][letter] */
const recordHeadBytes = 13;

interface OpenItem {
  readonly receiver: RunReceiver;
  readonly to: number;
  readonly onPrint: PlacedSink['onPrint'];
}

/** The executor's end of the items that share one worker. Each has its own receiver, as if it were a part. */
export class PlacedItems implements Places {
  isBound = false;
  readonly #open = new Map<number, OpenItem>();
  /** The items whose sinks are busy. */
  readonly #paused = new Set<number>();
  /** Items that wait until the channel takes more data. */
  #unsent: Array<Extract<ExecutorMessage, { type: 'place' }>> = [];
  #isSending = false;
  #nextId = 0;
  #onLatePrint: PlacedSink['onPrint'] | undefined;
  #violation: Exit | undefined;
  /** Set when the worker has exited and its channel has ended. */
  #remains: { readonly exit: Exit; readonly records: Buffer } | undefined;

  constructor(
    private readonly channel: Duplex,
    private readonly stateFile: WorkerStateFile,
    private readonly send: (message: ExecutorMessage) => boolean,
    private readonly controls: Controls,
  ) {}

  get isPaused(): boolean {
    return this.#paused.size > 0;
  }

  open(onPrint: PlacedSink['onPrint']): void {
    this.stateFile.reset();
    this.#onLatePrint = onPrint;
  }

  run(work: PlacedWork, { sink, onPrint }: PlacedSink): PlacedRun {
    const id = this.#nextId++;
    const range = { from: work.from, to: work.from + 1 };
    const controls = { ...this.controls, pause: () => this.#pause(id), resume: () => this.#resume(id) };
    const receiver = new RunReceiver({ kind: 'map', range }, sink, controls);
    this.#open.set(id, { receiver, to: range.to, onPrint });
    const forget = (): void => {
      this.#open.delete(id);
      // A sink that has failed does not resume the channel, which the other items still need.
      this.#resume(id);
    };
    receiver.end.then(forget, forget);
    this.#unsent.push({ type: 'place', json: { id, ...work } });
    if (!this.#isSending) setImmediate(this.#sendItems);
    this.#isSending = true;
    this.#endAfterExit();
    return { id, end: receiver.end };
  }

  hasBegun(id: number): boolean {
    return id < (this.stateFile.readPosition().startedUpTo ?? 0);
  }

  cancel(id: number): void {
    this.#unsent = this.#unsent.filter(({ json }) => json.id !== id);
    this.send({ type: 'cancel', json: { id } });
    this.#open.get(id)?.receiver.cut();
  }

  collect(): void {
    if (!this.isPaused) this.#replay(this.stateFile.readRecords());
  }

  /** Returns whether the frame concerns the places. @throws if it is invalid. */
  takeFrame({ letter, payload }: Frame): boolean {
    if (letter === workerMessages.bound.letter) return (this.isBound = true);
    if (letter !== workerMessages.ofItem.letter) return false;
    if (this.#violation === undefined && this.#deliver(payload, 0) !== payload.length)
      throw new RangeError('surplus bytes in the frame of an item');
    return true;
  }

  /** Called when the worker has sent an invalid frame. Its items fail when it has exited. */
  tamper(reason: string): void {
    this.#violation ??= createProtocolViolation(reason);
  }

  /** Must be called as soon as the worker has exited. Returns the function to call when all of its frames have arrived. */
  prepareExit(exit: Exit): () => void {
    const records = this.#open.size > 0 ? this.stateFile.readRecords() : Buffer.alloc(0);
    return () => {
      this.#remains = { exit: this.#violation ?? exit, records };
      this.#endAfterExit();
    };
  }

  /** Large items wait here, because a worker that leaves too much unread is killed. */
  readonly #sendItems = (): void => {
    let sent = 0;
    this.channel.cork();
    while (sent < this.#unsent.length && !this.channel.writableNeedDrain) this.send(this.#unsent[sent++]!);
    this.channel.uncork();
    this.#unsent.splice(0, sent);
    this.#isSending = this.#unsent.length > 0;
    if (this.#isSending) this.channel.once('drain', this.#sendItems);
  };

  /** Passes on the frame in the record at `at`, and returns the end of the record. @throws if it is invalid. */
  #deliver(records: Buffer, at: number): number {
    const id = Number(records.readBigUInt64LE(at));
    const length = records.readUInt32LE(at + 8);
    const letter = String.fromCharCode(records.readUInt8(at + 12));
    const end = at + recordHeadBytes + length;
    if (id >= this.#nextId || end > records.length || length > (bytesMaxByLetter.get(letter) ?? -1))
      throw new RangeError('an invalid frame of an item');
    const payload = records.subarray(at + recordHeadBytes, end);
    const item = this.#open.get(id);
    const isOpen = item !== undefined && !item.receiver.ended && item.receiver.next < item.to;
    if (letter === workerMessages.printed.letter) {
      const { stream, bytes } = workerMessages.printed.decode(payload);
      (isOpen ? item.onPrint : this.#onLatePrint)?.(stream, bytes);
    } else if (isOpen) {
      item.receiver.handleFrame({ letter, payload });
      if (item.receiver.next === item.to) item.receiver.cut();
    }
    return end;
  }

  #replay(records: Buffer): void {
    try {
      for (let at = 0; at < records.length && this.#violation === undefined;) at = this.#deliver(records, at);
    } catch {
      // The script can write to the file. The items of the remaining records count as unfinished.
    }
  }

  #pause(id: number): void {
    this.#paused.add(id);
    this.controls.pause();
  }

  #resume(id: number): void {
    if (!this.#paused.delete(id)) return;
    this.controls.resume();
    this.#endAfterExit();
  }

  #endAfterExit(): void {
    if (this.#remains === undefined || this.isPaused) return;
    this.#replay(this.#remains.records);
    for (const { receiver } of this.#open.values()) receiver.handleExit(this.#remains.exit);
  }
}
