import type { FallbackReason } from '@das/contracts';
import type { FileAttribute, FileEntry, PathFacts } from '@das/contracts/file-protocol';
import type { Extent, Listing, SoftwareUser, MountSource } from '@das/mount';
import type { WaitMeter } from './wait-meter.js';

/** Passes the requests of a mount to the part that its worker runs. Between two parts they wait, because only a live attempt may ask. */
export class WorkerSource implements SoftwareUser {
  #part: MountSource | undefined;
  /** The first fallback stops the worker. */
  #hasFallenBack = false;
  #open = 0;
  #meter: WaitMeter | undefined;
  readonly #waiting: Array<(part: MountSource) => void> = [];

  get extentPrefixes(): readonly string[] | undefined {
    return this.#part?.extentPrefixes;
  }

  get clockOffsetMs(): number | undefined {
    return this.#part?.clockOffsetMs;
  }

  /** Whether the worker waits for an answer. Another part can be the one that fetches it. */
  get isWaiting(): boolean {
    return this.#open > 0;
  }

  get part(): MountSource | undefined {
    return this.#part;
  }

  waitFor(answer: Promise<unknown>): void {
    this.#open += 1;
    const end = (): number => (this.#open -= 1);
    void (this.#meter?.measure(answer) ?? answer).then(end, end);
  }

  /** Without `part`, the worker is idle. */
  connect(part?: MountSource, meter?: WaitMeter): void {
    this.#meter = meter;
    this.#part = part;
    if (part !== undefined) for (const use of this.#waiting.splice(0)) use(part);
  }

  stat(path: string): Promise<PathFacts> {
    return this.#ask((part) => part.stat(path));
  }

  list(path: string): Promise<Listing> {
    return this.#ask((part) => part.list(path));
  }

  readAttributes(path: string): Promise<readonly FileAttribute[]> {
    return this.#ask((part) => part.readAttributes(path));
  }

  fetch(path: string, entry: FileEntry, extent: number): Promise<Extent> {
    return this.#ask((part) => part.fetch(path, entry, extent));
  }

  fallBack(fallback: FallbackReason): void {
    if (this.#hasFallenBack) return;
    this.#hasFallenBack = true;
    this.#use((part) => part.fallBack(fallback));
  }

  #ask<T>(ask: (part: MountSource) => Promise<T>): Promise<T> {
    this.#open += 1;
    const measure = (answer: Promise<T>): Promise<T> => this.#meter?.measure(answer) ?? answer;
    return new Promise<T>((resolve) => this.#use((part) => resolve(measure(ask(part))))).finally(
      () => (this.#open -= 1),
    );
  }

  #use(use: (part: MountSource) => void): void {
    if (this.#part === undefined) this.#waiting.push(use);
    else use(this.#part);
  }
}
