import { closeSync, constants, fdatasync, writeSync } from 'node:fs';
import { promisify } from 'node:util';
import { toDescriptorPath } from '@das/kernel';
import { withWalker } from './walker.js';

/** A flush begins after this much content (bytes). So the disk works while the rest travels, and the group of the part waits for little. */
const flushBytes = 16 * 1024 * 1024;

/** Writes the staged files of one part. The latest file stays open for its next piece. */
export class StagedContent {
  #open: { readonly path: string; readonly descriptor: number } | undefined;
  #unflushedBytes = 0;
  #flush: { readonly descriptor: number; readonly ended: Promise<void> } | undefined;
  /** The kernel reports a lost write only once, so the flush of the helper would succeed. */
  #error: Error | undefined;

  /** Makes a file the one that gets the next pieces, and returns its address. @throws file system errors and FallbackError. */
  select(path: string, flags = 0): string {
    if (this.#open?.path !== path) {
      this.close();
      this.#open = { path, descriptor: withWalker((walker) => walker.openFile(path, constants.O_WRONLY | flags)) };
    }
    return toDescriptorPath(this.#open.descriptor);
  }

  /** @throws file system errors. */
  write(piece: Uint8Array, position: number): void {
    const { descriptor } = this.#open!;
    for (let done = 0; done < piece.length;) done += writeSync(descriptor, piece, done, undefined, position + done);
    if ((this.#unflushedBytes += piece.length) < flushBytes || this.#flush !== undefined) return;
    this.#unflushedBytes = 0;
    this.#flush = { descriptor, ended: this.#flushFile(descriptor) };
  }

  /** Closes the file, and waits for its flush. @throws file system errors. */
  async finish(): Promise<void> {
    this.close();
    await this.#flush?.ended;
    if (this.#error !== undefined) throw this.#error;
  }

  /** Never throws. */
  close(): void {
    const descriptor = this.#open?.descriptor;
    this.#open = undefined;
    this.#unflushedBytes = 0;
    if (descriptor !== undefined) this.#closeIfUnused(descriptor);
  }

  async #flushFile(descriptor: number): Promise<void> {
    await promisify(fdatasync)(descriptor).catch((error: Error) => (this.#error ??= error));
    this.#flush = undefined;
    this.#closeIfUnused(descriptor);
  }

  #closeIfUnused(descriptor: number): void {
    try {
      if (descriptor !== this.#open?.descriptor && descriptor !== this.#flush?.descriptor) closeSync(descriptor);
    } catch (error) {
      this.#error ??= error as Error;
    }
  }
}
