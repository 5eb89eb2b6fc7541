import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Fault } from '@das/contracts';
import { tryRepeatedly } from '@das/kernel';
import {
  type BundleFile,
  type BundleKind,
  type BundleLayer,
  InvalidBundleError,
  quotePath,
  countDiskBytes,
  findLayer,
  listRegularFiles,
} from '../core/manifest.js';
import {
  type FolderContent,
  type PlaceObject,
  getCodeFolder,
  readManifest,
  fingerprintFolder,
  unpackInto,
  verifyBytes,
} from './cached-folder.js';
import { type CacheOptions, type Content, FolderCache, type MakeFolder } from './folder-cache.js';
import { unpackLayer } from './unpack-layer.js';

/**
 * Starts to read an encoded bundle from the store. Resolves with undefined if the store does not have the encoded bundle. The iteration
 * throws OBJECT_NOT_FOUND if a piece of the encoded bundle is missing.
 */
export type FetchBundle = (digest: string) => Promise<AsyncIterable<Uint8Array> | undefined>;

export interface BundleCacheOptions extends CacheOptions {
  readonly fetch: FetchBundle;
  /** @default 'bundle' */
  readonly kind?: BundleKind;
  /** Without this function, the cache omits the files that are objects. That is enough to parse a script. */
  readonly placeObject?: PlaceObject;
}

/** Gives access to the files of a bundle. The cache never deletes the files before `release` is called. */
export interface BundleLease {
  /** The folder with the files. It is read-only and shared by all users of the bundle. */
  readonly folder: string;
  readonly files: readonly BundleFile[];
  /** The folders of the layer are empty, and `files` does not list their contents. */
  readonly layer: BundleLayer | undefined;
  /** Reads a file of the bundle. @throws InvalidBundleError if the bundle does not contain exactly this path; file system errors. */
  readonly readBytes: (path: string) => Promise<Buffer>;
  /** Ends the access. A second call has no effect. */
  readonly release: () => void;
}

interface Facts {
  readonly files: readonly BundleFile[];
  /** Fingerprint of the folder when its files were last verified. Undefined if this process has not verified them yet. */
  fingerprint: string | undefined;
}

/** If this many consecutive fetches return damaged data, the bundle in the store is considered damaged. */
const triesMax = 2;

/** A cache of unpacked bundles by digest. Each bundle is fetched once for all concurrent requests, and verified before its first use. */
export class BundleCache {
  readonly #folders: FolderCache<Facts>;

  constructor(private readonly options: BundleCacheOptions) {
    const adopt = (path: string, digest: string) => adoptFolder(path, this.#describe(digest));
    this.#folders = new FolderCache({
      ...options,
      what: `code ${options.kind ?? 'bundle'}`,
      prefix: 'b-',
      adopt,
      check,
    });
  }

  /** Opens the cache, see {@link FolderCache.open}. */
  open(): Promise<void> {
    return this.#folders.open();
  }

  /** Fetches a bundle before it is needed, and returns its layer. @throws like {@link lease}. */
  async ensure(digest: string): Promise<BundleLayer | undefined> {
    return findLayer((await this.#folders.ensure(digest, this.#createFetcher(digest))).files);
  }

  /**
   * Returns a complete bundle. The cache keeps its files until the lease is released. `fetch` replaces that of the options.
   * @throws Fault CODE_NOT_FOUND if the store does not have the bundle; Fault CODE_CORRUPT if the stored bundle is damaged; an error of
   * `fetch`; file system errors.
   */
  async lease(digest: string, fetch?: FetchBundle): Promise<BundleLease> {
    const { path, facts, release } = await this.#folders.lease(digest, this.#createFetcher(digest, fetch));
    const folder = getCodeFolder(path);
    const files = listRegularFiles(facts.files);
    return {
      folder,
      files,
      layer: findLayer(facts.files),
      readBytes: (file) => readListed(folder, files, file),
      release,
    };
  }

  /** Deletes all bundles that are not in use. @throws file system errors. */
  deleteUnused(): Promise<void> {
    return this.#folders.shrink(Infinity);
  }

  /** A layer is named by all its bytes. After a restart, its manifest and its files verify each other. */
  #describe(digest: string): FolderContent {
    const { kind = 'bundle', placeObject } = this.options;
    return kind === 'layer' ? { kind } : { kind, digest, placeObject };
  }

  #createFetcher(digest: string, fetch = this.options.fetch): MakeFolder<Facts> {
    return (empty) => {
      const unpack = async (tries: number) => {
        const path = join(empty, String(tries));
        const encoded = await fetch(digest);
        if (encoded === undefined) throw createNotFoundFault(digest);
        const files = await (this.options.kind === 'layer'
          ? unpackLayer(path, encoded, digest)
          : unpackInto(path, encoded, this.#describe(digest)));
        return {
          path,
          bytes: countDiskBytes(files),
          facts: { files, fingerprint: await fingerprintFolder(path, files) },
        };
      };
      return tryRepeatedly(unpack, { triesMax, isRetryable: isDamage }).catch((error: unknown) => {
        throw isDamage(error) ? createCorruptFault(digest, error) : error;
      });
    };
  }
}

/** Whether the error means that the stored bundle is damaged or incomplete. */
const isDamage = (error: unknown): error is Error =>
  error instanceof InvalidBundleError || (error instanceof Fault && error.code === 'OBJECT_NOT_FOUND');

/** Reads a file of the bundle. Opens only files in the list, because the path can come from a client. */
async function readListed(folder: string, files: readonly BundleFile[], path: string): Promise<Buffer> {
  if (files.some((file) => file.path === path)) return readFile(join(folder, path));
  throw new InvalidBundleError(`the bundle has no file ${quotePath(path)}`, 'a path in the bundle');
}

async function adoptFolder(path: string, content: FolderContent): Promise<Content<Facts>> {
  const files = await readManifest(path, content);
  await fingerprintFolder(path, files);
  return { bytes: countDiskBytes(files), facts: { files, fingerprint: undefined } };
}

/**
 * Checks the files of a bundle. All bytes are read at the first use after the start of the node, and again if the metadata of a file has
 * changed.
 */
async function check(path: string, facts: Facts): Promise<void> {
  const fingerprint = await fingerprintFolder(path, facts.files);
  if (fingerprint !== facts.fingerprint) await verifyBytes(path, facts.files);
  facts.fingerprint = fingerprint;
}

const shortenDigest = (digest: string): string => digest.slice(0, 12);

const resubmitHint = 'submit the job again to store its files again';

const createNotFoundFault = (digest: string): Fault =>
  new Fault('CODE_NOT_FOUND', `the store does not have the code bundle ${shortenDigest(digest)}`, {
    hint: resubmitHint,
  });

const createCorruptFault = (digest: string, reason: Error): Fault =>
  new Fault('CODE_CORRUPT', `the code bundle ${shortenDigest(digest)} is damaged in the store: ${reason.message}`, {
    cause: reason,
    hint: resubmitHint,
  });
