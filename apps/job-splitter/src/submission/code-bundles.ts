import { Inject, Injectable } from '@nestjs/common';
import { ArchiveLimiter } from '@das/api';
import { type Bundle, InvalidBundleError, toInvalidCodeFault, packChunks, readUploadedArchive } from '@das/bundles';
import type { StoredObject } from '@das/contracts';
import type { Clock } from '@das/kernel';
import { ObjectClient } from '@das/objects';
import { CLOCK } from '@das/platform';
import { createBundleNotFoundFault } from '@das/store';

/** A bundle that is stored as an object. */
export interface StoredBundle {
  readonly digest: string;
  readonly files: number;
  /** Size of the stored object. */
  readonly bytes: number;
}

/** Verifies code bundles and stores each of them once, identified by its digest. */
@Injectable()
export class CodeBundles {
  readonly limiter = new ArchiveLimiter();

  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly objects: ObjectClient,
  ) {}

  /** Returns the stored bundle with this digest. @throws Fault CODE_NOT_FOUND. */
  async find(digest: string): Promise<StoredBundle> {
    const bundle = await this.#find(digest);
    if (bundle === undefined) throw createBundleNotFoundFault(digest);
    return toStoredBundle(bundle);
  }

  /**
   * Stores the content of an archive unless it is already stored.
   * @throws Fault CODE_INVALID if the archive is not valid; the store's faults.
   */
  async accept(archive: Uint8Array): Promise<StoredBundle> {
    const bundle = await openArchive(archive, this.clock);
    const { digest, files } = bundle;
    const stored = await this.#find(digest);
    if (stored !== undefined) return toStoredBundle(stored);
    const { bytes } = await this.objects.store(packChunks(bundle), { bundle: { digest, files: files.length } });
    return { digest, files: files.length, bytes };
  }

  async #find(digest: string): Promise<StoredObject | undefined> {
    const [object] = await this.objects.find([digest]);
    return object?.files === undefined || object.doubted === true ? undefined : object;
  }
}

const toStoredBundle = ({ sha256, files = 0, bytes }: StoredObject): StoredBundle => ({ digest: sha256, files, bytes });

async function openArchive(archive: Uint8Array, clock: Clock): Promise<Bundle> {
  try {
    return await readUploadedArchive(archive, clock);
  } catch (error) {
    throw error instanceof InvalidBundleError ? toInvalidCodeFault(error) : error;
  }
}
