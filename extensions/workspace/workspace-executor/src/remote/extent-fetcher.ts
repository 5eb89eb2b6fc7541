import { brotliDecompressSync } from 'node:zlib';
import type { FallbackReason } from '@das/contracts';
import { type FileReply, fileMessageBytes, fileMessagePaths } from '@das/contracts/file-protocol';
import { tryOr } from '@das/kernel';
import { createId, freeMemory } from '@das/platform/basics';
import type { Extent } from '@das/mount';
import { type WantedExtent, measureExtent } from '../core/batches.js';
import { type ExtentCache, toOwnerPrefix, toScopePrefix } from './extent-cache.js';
import { type FileLink, createInvalidError } from './file-link.js';

type Answer = Extract<FileReply, { readonly answer: 'read' }>['extents'][number];
/** Has neither field if the extent is in the cache. */
type Outcome = { readonly error?: string | undefined; readonly refusal?: FallbackReason | undefined };

interface ExtentRequest extends WantedExtent {
  readonly key: string;
  readonly isSoftware: boolean;
  readonly isWanted?: (() => boolean) | undefined;
}

interface PrefetchOptions {
  readonly isSoftware: boolean;
  /** A program is about to read them, so they pass the other extents in the queue. */
  readonly isUrgent?: boolean;
  /** When it returns false, the extents that still wait are dropped. */
  readonly isWanted?: () => boolean;
}

/** Further extents are not prefetched. */
const queuedMax = 16_384;

/** Fetches the extents of one job into the cache. Prefetched ones wait in a queue, so an extent that a program needs is behind one window at most. */
export class ExtentFetcher {
  /** The start of the file name of each extent. Only software stays in the cache after the job. */
  readonly prefixes: readonly [software: string, others: string];
  #fetchedBytes = 0;
  readonly #pending = new Map<string, Promise<unknown>>();
  readonly #queues = [new Map<string, ExtentRequest>(), new Map<string, ExtentRequest>()] as const;
  #flyingBytes = 0;
  #isClosed = false;

  constructor(
    private readonly link: Pick<FileLink, 'ask' | 'meter' | 'isIdle'>,
    private readonly cache: ExtentCache,
    owner: string,
  ) {
    this.prefixes = [toOwnerPrefix(owner), toScopePrefix(createId())];
  }

  /** Returns the bytes that have arrived since the last call. */
  takeFetchedBytes(): number {
    const bytes = this.#fetchedBytes;
    this.#fetchedBytes = 0;
    return bytes;
  }

  /** Returns whether an extent is in the cache, or on its way. */
  has(extent: WantedExtent, isSoftware: boolean): boolean {
    return !this.#lacks(this.#toExtentRequest(extent, isSoftware));
  }

  /** Sends the request before it returns. @throws the errors of the link. */
  async fetch(extent: WantedExtent, isSoftware: boolean): Promise<Extent | { readonly refusal: FallbackReason }> {
    const extentRequest = this.#toExtentRequest(extent, isSoftware);
    // A prefetch can have failed for a reason of its own, and the cache can have lost the file.
    if (!this.#lacks(extentRequest)) await this.#pending.get(extentRequest.key);
    const known = this.cache.has(extentRequest.key) ? await this.cache.find(extentRequest.key) : undefined;
    if (known !== undefined) return { file: known };
    const { error, refusal } = (await this.#request([extentRequest]))[0]!;
    if (refusal !== undefined) return { refusal };
    return error === undefined ? { file: this.cache.locate(extentRequest.key) } : { error };
  }

  /** A failure has no effect. The requests leave after the caller's own, because a program waits for that one. */
  prefetch(extents: readonly WantedExtent[], { isSoftware, isUrgent = false, isWanted }: PrefetchOptions): void {
    const queue = this.#queues[isUrgent ? 0 : 1];
    for (const extentRequest of extents.map((extent) => this.#toExtentRequest(extent, isSoftware, isWanted)))
      if (queue.size < queuedMax && measureExtent(extentRequest) > 0 && this.#lacks(extentRequest))
        queue.set(extentRequest.key, extentRequest);
    queueMicrotask(() => this.sendQueued());
  }

  /** Stores an input that has arrived with another reply. A failure has no effect. */
  adopt(extent: WantedExtent, content: Uint8Array): void {
    const extentRequest = this.#toExtentRequest(extent, false);
    if (this.#isClosed || !this.#lacks(extentRequest)) return;
    const forget = (): boolean => this.#pending.delete(extentRequest.key);
    this.#pending.set(extentRequest.key, this.#store(extentRequest, { content }).then(forget, forget));
  }

  /** Deletes the extents that are no software. The next start of the node deletes those that remain after an error. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all(this.#pending.values());
    await this.cache.removeScope(this.prefixes[1]);
  }

  #toExtentRequest(
    { path, entry, extent }: WantedExtent,
    isSoftware: boolean,
    isWanted?: () => boolean,
  ): ExtentRequest {
    return {
      path,
      entry,
      extent,
      isSoftware,
      isWanted,
      key: `${this.prefixes[isSoftware ? 0 : 1]}${entry.version}-${extent}`,
    };
  }

  #lacks({ key }: ExtentRequest): boolean {
    return !this.#pending.has(key) && !this.cache.has(key);
  }

  /** The queue rests while the node has no part of the job, because each request costs the submitter. */
  sendQueued(): void {
    const { windowBytes } = this.link.meter;
    for (const queue of this.#queues)
      while (queue.size > 0 && this.#flyingBytes < windowBytes && !this.#isClosed && !this.link.isIdle) {
        const batch = this.#takeBatch(queue, Math.min(fileMessageBytes, windowBytes / 2));
        if (batch.length > 0) this.#request(batch).catch(() => this.#queues.forEach((one) => one.clear()));
      }
  }

  #takeBatch(queue: Map<string, ExtentRequest>, bytesMax: number): ExtentRequest[] {
    const batch: ExtentRequest[] = [];
    let bytes = 0;
    for (const extentRequest of queue.values()) {
      if (batch.length === fileMessagePaths || (batch.length > 0 && bytes + measureExtent(extentRequest) > bytesMax))
        break;
      queue.delete(extentRequest.key);
      if (!this.#lacks(extentRequest) || extentRequest.isWanted?.() === false) continue;
      bytes += measureExtent(batch[batch.push(extentRequest) - 1]!);
    }
    return batch;
  }

  #request(batch: readonly ExtentRequest[]): Promise<Outcome[]> {
    const bytes = batch.reduce((sum, extentRequest) => sum + measureExtent(extentRequest), 0);
    this.#flyingBytes += bytes;
    const reading = this.#read(batch).finally(() => {
      for (const { key } of batch) if (this.#pending.get(key) === settled) this.#pending.delete(key);
      this.#flyingBytes -= bytes;
      this.sendQueued();
    });
    const settled = reading.catch(() => undefined);
    for (const { key } of batch) this.#pending.set(key, settled);
    return reading;
  }

  async #read(batch: readonly ExtentRequest[]): Promise<Outcome[]> {
    const extents = batch.map(({ path, entry, extent }) => ({ path, version: entry.version, extent }));
    const mayCompress = this.link.meter.isSlow && batch.every(({ isSoftware }) => isSoftware);
    const reply = await this.link.ask({ ask: 'read', extents, mayCompress });
    if (reply.answer === 'refused') return batch.map(() => reply);
    if (reply.answer !== 'read' || reply.extents.length !== batch.length) throw createInvalidError();
    const outcomes = await Promise.all(
      batch.map((extentRequest, at) => this.#store(extentRequest, reply.extents[at]!)),
    );
    freeMemory(reply.extents.flatMap(({ content }) => content ?? []));
    return outcomes;
  }

  async #store(extentRequest: ExtentRequest, { content, isCompressed, ...outcome }: Answer): Promise<Outcome> {
    if (outcome.error !== undefined || outcome.refusal !== undefined) return outcome;
    const bytes =
      content && isCompressed
        ? tryOr(() => brotliDecompressSync(content, { maxOutputLength: measureExtent(extentRequest) }), undefined)
        : content;
    if (bytes?.length !== measureExtent(extentRequest)) throw createInvalidError();
    this.#fetchedBytes += bytes.length;
    return this.cache.store(extentRequest.key, bytes).then(
      () => ({}),
      ({ code }: NodeJS.ErrnoException) => ({ refusal: { kind: 'nodeDisk', detail: code } }),
    );
  }
}
