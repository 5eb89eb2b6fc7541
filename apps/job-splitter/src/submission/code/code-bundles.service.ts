import { Inject, Injectable } from '@nestjs/common';
import {
  type Bundle,
  type BundleFile,
  InvalidBundleError,
  countBytes,
  listEncoded,
  toInvalidCodeFault,
  encodeBundle,
  readUploadedArchive,
} from '@das/bundles';
import { Fault, type JobSpec, type StoredObject } from '@das/contracts';
import type { Clock } from '@das/kernel';
import { LRUCache } from 'lru-cache';
import { createObjectNotFoundFault } from '@das/objects';
import { CLOCK } from '@das/platform';
import { createBundleNotFoundFault } from '@das/store-core';
import { ArchiveLimiter } from '../../body/code-part.js';
import { UserObjects } from '../../objects/user-objects.js';
import { type Caller, getVisibleOwner } from '../../shared/caller.js';
import { getOrCreate, shareResult } from '../../shared/shared-result.js';

/** A bundle that is stored as an object. */
export interface StoredBundle {
  readonly digest: string;
  readonly encoded: StoredObject;
  readonly size: NonNullable<JobSpec['bundle']>;
  /** The files that are separate objects, and one entry for the layer. */
  readonly objects: readonly BundleFile[];
}

/** Number of bundles whose list of objects stays in memory. A list has at most a few megabytes. */
const knownMax = 32;
/** Maximum age of the result of `findRecent` (ms). */
const recentMs = 1_000;

/** Verifies code bundles and stores each of them once, identified by its digest. */
@Injectable()
export class CodeBundlesService {
  readonly limiter = new ArchiveLimiter();
  readonly #known = new LRUCache<string, readonly BundleFile[]>({ max: knownMax });
  readonly #recent = new LRUCache<string, () => Promise<StoredBundle>>({ max: knownMax });

  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly objects: UserObjects,
  ) {}

  /** Returns the stored bundle with this digest. @throws Fault CODE_NOT_FOUND. */
  async find(digest: string, caller: Caller): Promise<StoredBundle> {
    const bundle = await this.#find(digest, caller);
    if (bundle === undefined) throw createBundleNotFoundFault(digest);
    return bundle;
  }

  /**
   * Like {@link find} and {@link checkObjects}, for the many jobs of a pool: a bundle that was complete a moment ago needs no query. The store
   * checks again that it exists.
   */
  findRecent(digest: string, caller: Caller): Promise<StoredBundle> {
    const load = async (): Promise<StoredBundle> => {
      const bundle = await this.find(digest, caller);
      await this.checkObjects(bundle, caller);
      return bundle;
    };
    const share = () => shareResult(this.clock, (_, found) => (found ? recentMs : 0), load);
    return getOrCreate(this.#recent, `${digest} ${getVisibleOwner(caller) ?? ''}`, share)();
  }

  /**
   * Like {@link find}, but a bundle that lacks an object counts as missing, so that the client sends all of it again. Objects have their own
   * lifetime, which this request renews. @throws Fault CODE_NOT_FOUND.
   */
  async findWhole(digest: string, caller: Caller): Promise<StoredBundle> {
    const bundle = await this.find(digest, caller);
    if ((await this.#findMissingObject(bundle, caller)) !== undefined) throw createBundleNotFoundFault(digest);
    return bundle;
  }

  /**
   * Stores the content of an archive unless the caller has stored it before.
   * @throws Fault CODE_INVALID if the archive is not valid; the store's faults.
   */
  async accept(archive: Uint8Array, caller: Caller): Promise<StoredBundle> {
    const bundle = await openArchive(archive, this.clock);
    const { digest, files } = bundle;
    const stored = await this.#find(digest, caller);
    if (stored !== undefined) return stored;
    const objects = this.objects.open(caller);
    await objects.store(encodeBundle(bundle), { bundle: { digest, files: files.length } });
    return toStoredBundle(await objects.get(digest), files.length, this.#remember(digest, files));
  }

  /** @throws Fault OBJECT_NOT_FOUND if an object of the bundle is missing or reported as damaged, so that the client sends it again. */
  async checkObjects(bundle: StoredBundle, caller: Caller): Promise<void> {
    const missing = await this.#findMissingObject(bundle, caller);
    if (missing !== undefined)
      throw createObjectNotFoundFault(
        missing.digest,
        `the ${missing.isLayer ? 'folder' : 'file'} ${missing.path} of the bundle`,
      );
  }

  async #findMissingObject({ objects }: StoredBundle, caller: Caller): Promise<BundleFile | undefined> {
    const stored = await this.objects.open(caller).find(objects.map(({ digest }) => digest));
    const found = new Set(stored.filter(({ doubted }) => doubted !== true).map(({ sha256 }) => sha256));
    return objects.find(({ digest }) => !found.has(digest));
  }

  /** Returns undefined if the bundle is missing or damaged, so that the client sends it again. */
  async #find(digest: string, caller: Caller): Promise<StoredBundle | undefined> {
    const [encoded] = await this.objects.open(caller).find([digest]);
    if (encoded?.files === undefined || encoded.doubted === true) return undefined;
    try {
      const objects =
        this.#known.get(digest) ??
        this.#remember(digest, await listEncoded(this.objects.open(caller).read(encoded), digest));
      return toStoredBundle(encoded, encoded.files, objects);
    } catch (error) {
      if (!(error instanceof InvalidBundleError || (error instanceof Fault && error.code === 'OBJECT_NOT_FOUND')))
        throw error;
      await this.objects.open(caller).reportCorruption(digest);
      return undefined;
    }
  }

  /** Returns the files that are objects, and keeps their list. */
  #remember(digest: string, files: readonly BundleFile[]): readonly BundleFile[] {
    const layer = files.find(({ isLayer }) => isLayer);
    const objects = files.filter((file) => file.isObject && (!file.isLayer || file === layer));
    this.#known.set(digest, objects);
    return objects;
  }
}

function toStoredBundle(encoded: StoredObject, files: number, objects: readonly BundleFile[]): StoredBundle {
  const large = objects.filter(({ isLayer }) => !isLayer).length;
  const layer = objects.find(({ isLayer }) => isLayer)?.digest;
  const size = {
    files,
    bytes: encoded.bytes + countBytes(objects),
    ...(large > 0 && { objects: large }),
    ...(layer !== undefined && { layer }),
  };
  return { digest: encoded.sha256, encoded, size, objects };
}

async function openArchive(archive: Uint8Array, clock: Clock): Promise<Bundle> {
  try {
    return await readUploadedArchive(archive, clock);
  } catch (error) {
    throw error instanceof InvalidBundleError ? toInvalidCodeFault(error) : error;
  }
}
