import { createHash } from 'node:crypto';
import { readFileChunks, sha256 as hashText } from '@das/bundles';
import {
  Fault,
  type Operation,
  type PartialObject,
  type RequestOf,
  type StoredObject,
  reportCorruptObject,
  findObjects,
  limits,
  putObjectPage,
  readObjectPage,
  sealObject,
} from '@das/contracts';
import type { JobId } from '@das/kernel';
import type { DirectPages } from '../direct/direct-pages.js';
import { isIntact } from '../is-intact.js';
import { noteHashed } from '../memory/fresh-copies.js';
import { releasePage } from '../memory/page-pool.js';
import { sendPages, toPages, windowPages } from './pages.js';

/** Sends a request to the results-store and repeats it while the store is unavailable. */
export type AskStore = <Q, R>(
  operation: Operation<Q, R>,
  body: Q,
  raw?: Uint8Array,
) => Promise<{ readonly body: R; readonly raw: Uint8Array }>;

export interface StoreOptions {
  /** The job that uses the object. Without a job, the object is deleted a day after its last use. */
  readonly job?: JobId | undefined;
  /** The expected digest. */
  readonly sha256?: string | undefined;
  /** An unfinished upload to continue. In this case, pass only the bytes that follow the stored pages. */
  readonly partial?: PartialObject | undefined;
  /** For a code bundle: its name, which is the digest of its manifest, and its number of files. */
  readonly bundle?: { readonly digest: string; readonly files: number } | undefined;
}

/**
 * Stores and reads objects from any service.
 * @example
 * const { sha256 } = await objects.storeFile('/tmp/result.png', { job });
 * for await (const page of objects.read(sha256)) file.write(page);
 */
export class ObjectClient {
  /** Without `direct`, all pages pass the bus. */
  constructor(
    private readonly ask: AskStore,
    private readonly createId: () => string,
    private readonly direct?: DirectPages,
    private readonly user?: string,
  ) {}

  /** Returns a client that finds only the objects and the unfinished uploads of this user and the user's jobs. */
  restrictTo(user: string): ObjectClient {
    return new ObjectClient(this.ask, this.createId, this.direct, user);
  }

  /**
   * Returns the objects that are completely stored, and omits all others. If `job` is given, the store records that this job refers to the
   * returned objects.
   */
  async find(names: readonly string[], job?: JobId): Promise<StoredObject[]> {
    const found: StoredObject[] = [];
    for (let at = 0; at < names.length; at += limits.objectsPerRequestMax) {
      const objects = names.slice(at, at + limits.objectsPerRequestMax);
      found.push(...(await this.ask(findObjects, { objects, job, user: this.user })).body.objects);
    }
    return found;
  }

  /**
   * Returns whether the job `heldBy` refers to the object. If this job continues an earlier job, the objects of the earlier job count too.
   */
  async isHeld(sha256: string, heldBy: JobId): Promise<boolean> {
    return (await this.ask(findObjects, { objects: [sha256], heldBy })).body.objects.length > 0;
  }

  /** Returns the unfinished upload of an object, if there is one. */
  async findPartial(sha256: string): Promise<PartialObject | undefined> {
    return (await this.ask(findObjects, { objects: [this.#nameUpload(sha256)], partial: true })).body.partial;
  }

  /** Each user has other names for uploads. A user who continued a foreign upload would get its pages. */
  #nameUpload(sha256: string): string {
    return this.user === undefined ? sha256 : hashText(`${this.user} ${sha256}`);
  }

  /** Stores the content of a file. Reads the file once. @throws like {@link store}; file system errors. */
  storeFile(path: string, options?: StoreOptions): Promise<{ sha256: string; bytes: number }> {
    return this.store(readFileChunks(path), options);
  }

  /**
   * Stores a sequence of bytes, and returns its digest. If the object is already stored, the new copy is deleted.
   * @throws Fault OBJECT_MISMATCH if the bytes do not have the expected digest; PAYLOAD_TOO_LARGE; OBJECTS_FULL; an error of `bytes`.
   */
  async store(
    bytes: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
    options: StoreOptions = {},
  ): Promise<{ sha256: string; bytes: number }> {
    const { job, bundle, partial } = options;
    const hash = createHash('sha256');
    const key = `o-${this.createId()}`;
    const all = partial === undefined ? bytes : this.#continue(partial, bytes);
    const name = options.sha256 === undefined ? {} : { sha256: this.#nameUpload(options.sha256) };
    const size = await sendPages(toPages(all), (raw, page, confirmed) => {
      hash.update(raw);
      return this.#putPage({ key, page, confirmed, ...name }, raw);
    }).catch((error: unknown) => {
      // Nobody can continue an upload without a digest, and it may be what has filled the disk.
      if (options.sha256 === undefined) this.ask(reportCorruptObject, { key }).catch(() => undefined);
      throw error;
    });
    const digest = hash.digest('hex');
    if (options.sha256 !== undefined && options.sha256 !== digest) {
      // Mark the uploaded pages as damaged. Otherwise the next upload of this object would continue with them.
      await this.ask(reportCorruptObject, { key });
      throw new Fault('OBJECT_MISMATCH', `the bytes have the SHA-256 ${digest}, but ${options.sha256} was expected`, {
        hint: 'the file may have changed while it was being sent; send it again',
      });
    }
    noteHashed(key, digest);
    const sha256 = bundle?.digest ?? digest;
    const request = { key, sha256, bytes: size, ...(bundle && { files: bundle.files }), job, user: this.user };
    const { outcome } = (await this.ask(sealObject, request)).body;
    if (outcome === 'sealed') return { sha256, bytes: size };
    throw createIncompleteFault();
  }

  /**
   * Yields the bytes of an object from `from` up to `to` (exclusive), in pages. Does not check the digest. The caller may pass each
   * page to {@link releasePage}.
   * @throws Fault OBJECT_NOT_FOUND
   */
  async *read(object: string | StoredObject, from = 0, to = Number.MAX_SAFE_INTEGER): AsyncGenerator<Uint8Array, void> {
    const { key, bytes } = typeof object === 'string' ? await this.get(object) : object;
    const end = Math.min(bytes, to);
    const size = limits.pageBytesMax;
    let at = Math.floor(from / size) * size;
    if (from >= end) return;
    for await (const page of this.#readPages(key, at / size, Math.ceil(end / size))) {
      yield page.subarray(Math.max(0, from - at), Math.min(page.length, end - at));
      at += page.length;
    }
  }

  /** Returns the stored copy of an object. @throws Fault OBJECT_NOT_FOUND */
  async get(sha256: string): Promise<StoredObject> {
    const [object] = await this.find([sha256]);
    if (object === undefined) throw createObjectNotFoundFault(sha256);
    return object;
  }

  /**
   * Reports that an object is damaged, so that clients can upload it again. Reads the whole copy first, and reports no intact one. A user
   * can cause a report for an object that others have too, and a false one would make their submissions fail.
   */
  async reportCorruption(damaged: string | StoredObject): Promise<void> {
    const [object] = typeof damaged === 'string' ? await this.find([damaged]) : [damaged];
    if (object === undefined || object.doubted === true) return;
    const pages = { get: (key: string, page: number) => this.#findPage(key, page) };
    if (!(await isIntact(pages, object))) await this.ask(reportCorruptObject, { key: object.key });
  }

  /**
   * Yields the pages that an interrupted upload has stored, and then `bytes`. The caller stores all of them as a new copy. So two clients
   * that continue the same upload never write to the same copy.
   */
  async *#continue(
    { key, pages }: PartialObject,
    bytes: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  ): AsyncGenerator<Uint8Array, void> {
    try {
      yield* this.#readPages(key, 0, pages);
    } catch (error) {
      if (!(error instanceof Fault) || error.code !== 'OBJECT_NOT_FOUND') throw error;
      await this.ask(reportCorruptObject, { key });
      throw new Fault('STORE_UNAVAILABLE', 'the stored part of the upload is damaged; send the object again');
    }
    // Mark the old copy as damaged, so that the next upload continues the new copy.
    await this.ask(reportCorruptObject, { key });
    yield* bytes;
  }

  async #putPage(request: RequestOf<typeof putObjectPage>, raw: Uint8Array): Promise<void> {
    if ((await this.direct?.put(request, raw)) !== true) await this.ask(putObjectPage, request, raw);
    releasePage(raw);
  }

  /** Yields the pages [from, to) in order. Requests some of them in advance. */
  async *#readPages(key: string, from: number, to: number): AsyncGenerator<Uint8Array, void> {
    const coming: Promise<Uint8Array>[] = [];
    let next = from;
    for (let page = from; page < to; page += 1) {
      for (; next < to && coming.length < windowPages; next += 1) {
        coming.push(this.#readPage(key, next));
        coming.at(-1)?.catch(() => undefined);
      }
      yield (await coming.shift()) ?? new Uint8Array();
    }
  }

  async #readPage(key: string, page: number): Promise<Uint8Array> {
    const found = await this.#findPage(key, page);
    if (found === undefined) throw new Fault('OBJECT_NOT_FOUND', `page ${page} of the stored object ${key} is missing`);
    return found;
  }

  async #findPage(key: string, page: number): Promise<Uint8Array | undefined> {
    const received = await this.direct?.read({ key, page });
    if (received !== undefined) return received;
    const { body, raw } = await this.ask(readObjectPage, { key, page });
    return body.found ? raw : undefined;
  }
}

/** Returns the fault for an object that is not stored. `what` describes the object in the message. */
export const createObjectNotFoundFault = (sha256: string, what = `the object ${sha256.slice(0, 12)}…`): Fault =>
  new Fault('OBJECT_NOT_FOUND', `${what} is not stored`, {
    hint: 'send it with PUT /v1/objects/{sha256}, then repeat the request',
    annotations: [{ code: 'restHint' }],
  });

/** Returns the fault for an upload that cannot be sealed. */
export const createIncompleteFault = (): Fault =>
  new Fault(
    'STORE_UNAVAILABLE',
    'the upload of an object was deleted or damaged before it was complete; send it again',
  );
