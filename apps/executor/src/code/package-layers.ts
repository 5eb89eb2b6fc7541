import { chmod, lstat, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import {
  FolderCache,
  InvalidBundleError,
  type MakeFolder,
  parseRequirements,
  requirementsFile,
  sha256,
} from '@das/bundles';
import { Fault } from '@das/contracts';
import { flushTree } from '@das/atomic-fs';
import type { Clock, NodeId } from '@das/kernel';
import { CLOCK, ENVIRONMENT, LOGGER, type Logger, NEW_ID, NODE_ID } from '@das/platform';
import { type Env, readDownloadTrust } from '@das/platform/basics';
import { Inject, Injectable } from '@nestjs/common';
import { ExecutorSettings, cacheBytesMax, getCodeCacheFolder, getPipSources } from '../config.js';
import { WorkersService } from '../workers/workers.service.js';
import { type PipOptions, installPackages } from './pip.js';

/** A folder of installed packages. The cache keeps the folder until `release` is called. */
export interface Layer {
  readonly folder: string;
  /** Releases the folder. Can be called more than once. */
  readonly release: () => void;
}

/**
 * Caches sets of Python packages. The key of a set consists of the lines of `requirements.txt` and the interpreter. Each set is installed
 * once per node, even if several callers wait for it.
 */
@Injectable()
export class PackageLayers {
  readonly #folders: FolderCache<undefined>;
  readonly #sources: PipOptions['sources'];

  constructor(
    @Inject(NODE_ID) node: NodeId,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(NEW_ID) createId: () => string,
    @Inject(LOGGER) log: Logger,
    @Inject(ENVIRONMENT) private readonly env: Env,
    settings: ExecutorSettings,
    private readonly workers: WorkersService,
  ) {
    this.#sources = getPipSources(settings);
    this.#folders = new FolderCache<undefined>({
      folder: join(getCodeCacheFolder(settings, node), 'packages'),
      bytesMax: cacheBytesMax.code,
      clock,
      createId,
      onFault: (message) => log.warn({}, message),
      what: 'installed packages',
      prefix: 'p-',
      adopt: async (path) => ({ bytes: await makeReadable(path), facts: undefined }),
    });
  }

  /** Opens the cache. See {@link FolderCache.open}. */
  open(): Promise<void> {
    return this.#folders.open();
  }

  /**
   * Returns the packages that the text of a requirements.txt lists.
   * @throws Fault REQUIREMENTS_UNAVAILABLE if the text lists packages, but no package source is configured.
   */
  check(text: string): string[] {
    const { findLinks, indexUrl } = this.#sources;
    const requirements = parseLines(text);
    if (requirements.length > 0 && findLinks === undefined && indexUrl === undefined)
      throw new Fault(
        'REQUIREMENTS_UNAVAILABLE',
        `the bundle has a ${requirementsFile}, but this node has no source for its packages`,
        {
          field: 'code',
          hint: `set DAS_PIP_SOURCE (a folder of wheels, or the URL of an index) on every node, or exclude the file in .dasignore`,
        },
      );
    return requirements;
  }

  /**
   * Returns a folder with the packages of a requirements.txt, and installs them if necessary. Returns undefined if the text lists no
   * packages.
   * @throws Fault REQUIREMENTS_UNAVAILABLE with the message of pip.
   */
  async lease(text: string): Promise<Layer | undefined> {
    const requirements = this.check(text);
    if (requirements.length === 0) return undefined;
    const { path: python, version } = this.workers.python;
    const digest = sha256(['das-packages-2', python, version, ...requirements, ''].join('\n'));
    const { path: folder, release } = await this.#folders.lease(digest, this.#createInstaller(requirements));
    return { folder, release };
  }

  #createInstaller(requirements: readonly string[]): MakeFolder<undefined> {
    return async (empty) => {
      const target = join(empty, 'packages');
      const { python, tools: sandbox } = this.workers;
      const { certificates, problems } = await readDownloadTrust(this.env);
      const options = { python, sandbox, sources: this.#sources, certificates, clock: this.clock };
      const failure = await installPackages(`${requirements.join('\n')}\n`, target, options);
      if (failure !== undefined) throw createInstallFault([failure, ...problems].join('\n'));
      const bytes = await makeReadable(target);
      // Installed packages have no digest against which a node could verify them after a power cut.
      await flushTree(target);
      return { path: target, bytes, facts: undefined };
    };
  }
}

/** Makes the files readable for all users, regardless of the umask. Returns their total size. */
async function makeReadable(path: string): Promise<number> {
  const facts = await lstat(path);
  if (facts.isSymbolicLink()) return 0;
  if (!facts.isDirectory()) {
    await chmod(path, (facts.mode & 0o100) === 0 ? 0o444 : 0o555);
    return facts.size;
  }
  await chmod(path, 0o755);
  let bytes = 0;
  for (const name of await readdir(path)) bytes += await makeReadable(join(path, name));
  return bytes;
}

function parseLines(text: string): string[] {
  try {
    return parseRequirements(text);
  } catch (error) {
    if (!(error instanceof InvalidBundleError)) throw error;
    throw new Fault('REQUIREMENTS_UNAVAILABLE', error.message, { field: 'code', expected: error.expected });
  }
}

const createInstallFault = (words: string): Fault =>
  new Fault('REQUIREMENTS_UNAVAILABLE', `the packages of ${requirementsFile} cannot be installed: ${words}`, {
    hint: 'only wheels can be installed; check whether DAS_PIP_SOURCE of the node has wheels for its Python version, and whether all users may read them',
  });
