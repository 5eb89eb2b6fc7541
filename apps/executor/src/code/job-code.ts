import {
  type BundleCache,
  type BundleLease,
  chooseEntry,
  decodeSource,
  InvalidBundleError,
  toInvalidCodeFault,
  requirementsFile,
} from '@das/bundles';
import {
  Fault,
  type JobSpec,
  type Language,
  type StoredObject,
  scriptLanguages,
  detectLanguage,
  defaultLanguage,
  hasTrait,
  isSandboxed,
  listExtensions,
} from '@das/contracts';
import { ExecutorExtension } from '@das/environments';
import type { ObjectClient } from '@das/objects';
import { Inject, Injectable, Optional } from '@nestjs/common';
import { INPUT_OBJECTS } from '../files/input-files.js';
import { BundleCaches } from './bundle-caches.js';
import type { CodeFolders } from './bundle-layers.js';
import { CodeCache } from './code-cache.js';
import { PackageLayers } from './package-layers.js';

/** The code of a job, as a worker receives it. */
export interface LoadedCode {
  readonly text: string;
  /** The folder with the other files of a bundle. */
  readonly folder?: string;
  /** The folder of the bundle's layer, which the worker must add to `folder`. */
  readonly layer?: string;
  /** The folder with the installed packages of the job's requirements.txt. */
  readonly packages?: string;
  /** Releases the folders. Must be called when the worker has exited. Can be called more than once. */
  readonly release: () => void;
}

/** The file of a bundle that defines the job's functions. */
export interface Entry extends LoadedCode {
  readonly entry: string;
  readonly language: Language;
}

/**
 * The entry, language and virtual environment that a caller requests for a bundle. An undefined entry or language is derived from the names
 * of the files.
 */
export interface EntryQuery {
  readonly entry: string | undefined;
  readonly language: Language | undefined;
  readonly venv: string | undefined;
  /** The stored copy of the bundle. */
  readonly encoded?: StoredObject | undefined;
}

/** The code of jobs: a single script or a bundle of files. */
@Injectable()
export class JobCode {
  constructor(
    @Inject(INPUT_OBJECTS) private readonly objects: ObjectClient,
    private readonly texts: CodeCache,
    private readonly bundles: BundleCaches,
    private readonly layers: PackageLayers,
    @Optional() private readonly extension?: ExecutorExtension,
  ) {}

  /** Fetches the code to this node. @throws the errors of {@link take}. */
  async ensure(spec: JobSpec): Promise<void> {
    const { job, code, bundle } = spec;
    if (bundle === undefined) await this.texts.get(code);
    else if (this.#isKeptOnlyForJob(spec)) await this.#reportIfDamaged(code, this.bundles.ofJobs.hold(job, code));
    else {
      const layer = await this.#reportIfDamaged(code, this.#chooseCache(bundle).ensure(code));
      if (layer) await this.#reportIfDamaged(layer.digest, this.bundles.layers.ensure(layer));
    }
  }

  /**
   * Returns the code of a job for a worker. `canAddLayer` says whether its sandbox can add the layer of a bundle.
   * @throws Fault if no node can get the code: CODE_NOT_FOUND, CODE_CORRUPT, CODE_INVALID or REQUIREMENTS_UNAVAILABLE; StoppedError if the
   * service stops.
   */
  async take(spec: JobSpec, canAddLayer: boolean): Promise<LoadedCode> {
    const { code, bundle, filename, language, commandText = '', options } = spec;
    if (bundle === undefined) return { text: await this.texts.get(code), release: () => undefined };
    const cache = this.#isKeptOnlyForJob(spec) ? this.bundles.ofJobs : this.#chooseCache(bundle);
    const lease = await this.#reportIfDamaged(code, cache.lease(code));
    const folders = await withRelease(lease, () => this.#addLayer(lease, canAddLayer));
    // A bundle of a command has no entry. It contains only the files that the command uses.
    if (hasTrait(language, 'runsCommand')) return { ...folders, text: commandText };
    return withRelease(folders, async () => {
      const text = await readEntryText(lease, filename, language);
      const layer = await this.layers.lease(await readRequirements(lease, language, options.venv));
      if (layer === undefined) return { ...folders, text };
      return { ...folders, text, packages: layer.folder, release: callOnce(folders.release, layer.release) };
    });
  }

  /**
   * Returns the entry of a bundle, so that it can be checked before a job is created.
   * @throws Fault CODE_INVALID if the entry does not exist; REQUIREMENTS_UNAVAILABLE if no package source is configured; the errors of
   * {@link take}.
   */
  async readEntry(digest: string, { entry: wanted, language: given, venv, encoded }: EntryQuery): Promise<Entry> {
    const fetch = encoded && (() => Promise.resolve(this.objects.read(encoded)));
    const lease = await this.#reportIfDamaged(encoded ?? digest, this.bundles.small.lease(digest, fetch));
    return withRelease(lease, async () => {
      const { entry, language } = selectEntry(lease, wanted, given);
      this.layers.check(await readRequirements(lease, language, venv));
      return {
        folder: lease.folder,
        release: lease.release,
        entry,
        language,
        text: await readEntryText(lease, entry, language),
      };
    });
  }

  async #addLayer(lease: BundleLease, canAddLayer: boolean): Promise<CodeFolders> {
    const { folder, layer, release } = lease;
    if (layer === undefined) return { folder, release };
    return this.#reportIfDamaged(layer.digest, this.bundles.layers.lease(lease, layer, canAddLayer));
  }

  #isKeptOnlyForJob(spec: JobSpec): boolean {
    return !isSandboxed(spec) && this.extension?.mayKeepCode(spec) !== true;
  }

  #chooseCache({ objects }: NonNullable<JobSpec['bundle']>): BundleCache {
    return objects === undefined ? this.bundles.small : this.bundles.large;
  }

  /**
   * Returns the result of `wanted`. If the bundle is damaged, reports this to the store, so that the next submission can upload the bundle
   * again.
   */
  async #reportIfDamaged<T>(bundle: string | StoredObject, wanted: Promise<T>): Promise<T> {
    try {
      return await wanted;
    } catch (error) {
      if (error instanceof Fault && error.code === 'CODE_CORRUPT') await this.objects.reportCorruption(bundle);
      throw error;
    }
  }
}

async function withRelease<T>(lease: Pick<BundleLease, 'release'>, act: () => Promise<T>): Promise<T> {
  try {
    return await act();
  } catch (error) {
    lease.release();
    throw error;
  }
}

/**
 * Returns the text of the bundle's requirements.txt. Returns an empty string if the file does not exist, or if the job uses a virtual
 * environment, because the environment contains its own packages.
 */
async function readRequirements(
  { readBytes, files }: BundleLease,
  language: Language,
  venv: string | undefined,
): Promise<string> {
  const hasRequirements =
    hasTrait(language, 'usesPythonPackages') &&
    venv === undefined &&
    files.some(({ path }) => path === requirementsFile);
  return hasRequirements ? (await readBytes(requirementsFile)).toString('utf8') : '';
}

function callOnce(...acts: ReadonlyArray<() => void>): () => void {
  const left = [...acts];
  return () => {
    for (const act of left.splice(0)) act();
  };
}

/** Returns the text of the entry. @throws Fault CODE_INVALID if the bundle does not list the file. */
async function readEntryText({ readBytes }: BundleLease, entry: string, language: Language): Promise<string> {
  try {
    return await decodeSource(await readBytes(entry), entry, language);
  } catch (error) {
    throw error instanceof InvalidBundleError ? toInvalidCodeFault(error) : error;
  }
}

function selectEntry(
  { files }: BundleLease,
  wanted: string | undefined,
  given: Language | undefined,
): Pick<Entry, 'entry' | 'language'> {
  const paths = files.map(({ path }) => path);
  try {
    const entry = chooseEntry(paths, wanted, listExtensions(given));
    const language = given ?? detectLanguage(entry) ?? defaultLanguage;
    if (scriptLanguages.includes(language)) return { entry, language };
    throw new InvalidBundleError(
      `${entry} cannot be the script of a bundle`,
      `a file of ${scriptLanguages.join(' or ')}`,
    );
  } catch (error) {
    throw error instanceof InvalidBundleError ? toInvalidCodeFault(error) : error;
  }
}
