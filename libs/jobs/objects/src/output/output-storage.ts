import { crc32 } from 'node:zlib';
import {
  type ObjectDigest,
  type ObjectView,
  reportCorruptObject,
  hashObject,
  putObjectPage,
  sealObject,
} from '@das/contracts';
import { type JobId, deleteOldest, succeeds } from '@das/kernel';
import { type AskStore, type ObjectClient, createIncompleteFault } from '../client/object-client.js';
import { sendPages, toPages } from '../client/pages.js';
import { releasePage } from '../memory/page-pool.js';

/** Writes a page into the file of an upload, without the store. Returns false if it has not done so. */
export type WritePage = (key: string, page: number, raw: Uint8Array) => Promise<boolean>;

type Bytes = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;

/** Smaller output needs fewer requests if it passes the store (bytes). */
const directBytesMin = 512 * 1024;
const jobsMax = 1_000;
const noBytes = new Uint8Array();

/** Stores the output of commands. If the storage is a folder within reach, the bytes bypass the store, which hashes them once (ADR 16). */
export class OutputStorage {
  /** The jobs that do not reach the folder. */
  readonly #distant = new Map<JobId, true>();

  constructor(
    private readonly ask: AskStore,
    private readonly createId: () => string,
    private readonly objects: Pick<ObjectClient, 'store'>,
  ) {}

  /** Returns when the bytes are a durable object of the job. @throws like {@link ObjectClient.store}; an error of `write`. */
  async store(bytes: Bytes, job: JobId, write?: WritePage): Promise<ObjectDigest> {
    const source = toPages(bytes);
    const sum = { crc32: 0 };
    try {
      const first = (await source.next()).value!;
      const pages = sumPages([[first], source], sum);
      const isDirect = write !== undefined && first.length >= directBytesMin && !this.#distant.has(job);
      const stored = isDirect ? await this.#storeDirectly(pages, sum, job, write) : undefined;
      return { ...(stored ?? (await this.objects.store(releaseAfterUse(pages), { job }))), ...sum };
    } finally {
      await source.return();
    }
  }

  /** Returns undefined, and takes no page, if `write` does not reach the folder. */
  async #storeDirectly(
    pages: AsyncIterable<Uint8Array>,
    sum: Sum,
    job: JobId,
    write: WritePage,
  ): Promise<ObjectView | undefined> {
    const key = `o-${this.createId()}`;
    const put = (page: number, raw: Uint8Array) => this.ask(putObjectPage, { key, page, confirmed: 0, job }, raw);
    let stored: ObjectView | undefined;
    try {
      // The store creates the file. Its name is random, so a writer that finds it has the right folder.
      await put(0, noBytes);
      if (!(await write(key, 0, noBytes))) return void deleteOldest(this.#distant.set(job, true), jobsMax);
      const bytes = await sendPages(pages, async (raw, page) => {
        // The store either has more luck, or names the fault of its storage.
        if (!(await write(key, page, raw))) await put(page, raw);
        releasePage(raw);
      });
      return (stored = await this.#seal(key, job, { bytes, ...sum }));
    } finally {
      if (stored === undefined) void succeeds(this.ask(reportCorruptObject, { key }));
    }
  }

  /** Pages are flushed only at the end, so a power cut of the other machine can have lost some. */
  async #seal(key: string, job: JobId, sent: Omit<ObjectDigest, 'sha256'>): Promise<ObjectView> {
    const { digest } = (await this.ask(hashObject, { key })).body;
    if (digest?.bytes !== sent.bytes || digest.crc32 !== sent.crc32) throw createIncompleteFault();
    const stored = { sha256: digest.sha256, bytes: digest.bytes };
    const { outcome } = (await this.ask(sealObject, { key, ...stored, job, verify: true })).body;
    if (outcome !== 'sealed') throw createIncompleteFault();
    return stored;
  }
}

/** The checksum of the pages so far. */
type Sum = Pick<ObjectDigest, 'crc32'>;

async function* sumPages(sources: readonly Bytes[], sum: Sum): AsyncGenerator<Uint8Array, void> {
  for (const source of sources)
    for await (const page of source) {
      sum.crc32 = crc32(page, sum.crc32);
      yield page;
    }
}

async function* releaseAfterUse(pages: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void> {
  for await (const page of pages) {
    yield page;
    releasePage(page);
  }
}
