import { createHash } from 'node:crypto';
import { createReadStream, createWriteStream, readFileSync } from 'node:fs';
import { mkdir, readFile, readdir, rename, rm, stat } from 'node:fs/promises';
import { basename, dirname, join, relative } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { tryOr } from '@das/kernel';
import { locateFile } from '@das/kernel/installation';
import type { Env } from '@das/platform/basics';
import { Obstacle } from '../core/obstacles.js';
import type { Runtime } from '../core/probe.js';

/** A folder for a host. Its ID changes with its content. */
export interface Program {
  readonly id: string;
  readonly folder: string;
  readonly paths: readonly string[];
  /** The folder in the archive that gets the paths. */
  readonly prefix?: string;
}

export interface Archive {
  readonly file: string;
  readonly bytes: number;
  /** SHA-256, in hexadecimal. */
  readonly digest: string;
}

/** The folders that a worker reads, apart from the bundle. The package and a clone both have them. */
const foldersOfWorker = [
  ...['sandbox', 'workers'].map((project) => `libs/runtime/${project}/python`),
  ...['local-workspaces', 'file-service', 'mount'].map((project) => `extensions/workspace/${project}/python`),
  'libs/runtime/workers/nodejs',
  'libs/launcher/ssh/scripts',
  'node_modules/acorn',
  'node_modules/cjs-module-lexer',
];
/** The rest of this package is larger than the compiler, and no worker reads it. */
const compilerFiles = ['package.json', 'lib/typescript.js'].map((name) => `node_modules/@typescript/old/${name}`);
const unneeded = /(^|\/)(__pycache__|tests|\.ruff_cache)\/|\.spec\./;

/** The folder `dist` of a clone also has the files of older builds, so each build lists its own. */
const readBundleList = (): string => tryOr(() => readFileSync(locateFile('dist/files'), 'utf8'), '');

/** Packs programs for hosts, each at most once, and keeps the newest archive of each. */
export class Uploads {
  readonly #bundleList = readBundleList();
  readonly #running = new Map<string, Promise<unknown>>();

  /** The signal ends a download. */
  constructor(
    private readonly folder: string,
    private readonly signal: AbortSignal,
  ) {}

  /** Returns the build with which the supervisor has started. @throws Obstacle if it was replaced before its first use. */
  findBuild(): Promise<Program> {
    return this.#once('das', async () => {
      this.#checkBuild();
      const folder = locateFile('');
      const hash = createHash('sha256');
      const others = await Promise.all(foldersOfWorker.map((path) => listFiles(folder, path)));
      const bundle = this.#bundleList.split('\n').flatMap((name) => (name ? `dist/${name}` : []));
      const paths = [
        'package.json',
        'libs/launcher/binary-installer/lock.json',
        ...compilerFiles,
        ...bundle,
        ...others.flat(),
      ].sort();
      for (const path of paths) hash.update(`${path}\0`).update(await readFile(join(folder, path)));
      return { id: `das-${hash.digest('hex').slice(0, 16)}`, folder, paths };
    });
  }

  /** Returns the builds of a runtime that may run on a host, the cheapest first. `onDownload` is called if one must be downloaded. */
  async *findRuntimes(runtime: Runtime, env: Env, onDownload: () => void): AsyncGenerator<Program> {
    const { execPath, version, arch, config } = process;
    // The Node.js of a distribution needs its libraries.
    const isShared = Object.entries(config.variables).some(([name, is]) => /^node_shared/.test(name) && is === true);
    if (runtime === 'node' && !isShared && basename(execPath) === 'node')
      yield { id: `node-${version}-${arch}`, folder: dirname(execPath), paths: ['node'], prefix: 'bin' };
    const { providePortableProgram } = await import('@das/binary-installer');
    yield this.#once(runtime, () =>
      providePortableProgram(runtime, { env, signal: this.signal, onProgress: onDownload }),
    );
  }

  /** @throws Obstacle; Error of the file system. */
  pack(program: Program): Promise<Archive> {
    return this.#once(program.id, async () => {
      await mkdir(this.folder, { recursive: true });
      const names = await readdir(this.folder);
      const name = names.find((one) => one.startsWith(`${program.id}_`)) ?? (await this.#write(program));
      const kind = program.id.replace(/-.*/, '-');
      const isOld = (one: string): boolean => one.startsWith(kind) && !this.#running.has(one.replace(/_.*/, ''));
      for (const old of names.filter((one) => one.includes('_') && isOld(one)))
        await rm(join(this.folder, old), { force: true });
      const file = join(this.folder, name);
      return { file, bytes: (await stat(file)).size, digest: name.slice(program.id.length + 1) };
    });
  }

  /** Returns the name of the archive, which ends with its digest. */
  async #write({ id, folder, paths, prefix }: Program): Promise<string> {
    if (id.startsWith('das-')) this.#checkBuild();
    const { create } = await import('tar');
    const draft = join(this.folder, `${id.replace(/-.*/, '')}.draft`);
    const hash = createHash('sha256');
    const options = { cwd: folder, gzip: { level: 1, chunkSize: 1 << 20 }, portable: true, strict: true };
    const packed = create({ ...options, ...(prefix && { prefix }) }, [...paths]);
    await pipeline(packed, createWriteStream(draft, { flush: true }));
    await pipeline(createReadStream(draft), hash);
    const name = `${id}_${hash.digest('hex')}`;
    await rename(draft, join(this.folder, name));
    return name;
  }

  #checkBuild(): void {
    if (readBundleList() === this.#bundleList) return;
    throw new Obstacle('unfit', 'das was upgraded while its cluster ran', 'run `das down`, and repeat the command');
  }

  /** A failure is not kept. */
  #once<T>(key: string, work: () => Promise<T>): Promise<T> {
    const running = (this.#running.get(key) as Promise<T> | undefined) ?? work();
    this.#running.set(key, running);
    running.catch(() => this.#running.delete(key));
    return running;
  }
}

async function listFiles(root: string, folder: string): Promise<string[]> {
  const entries = await readdir(join(root, folder), { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile());
  return files
    .map(({ parentPath, name }) => relative(root, join(parentPath, name)))
    .filter((path) => !unneeded.test(path));
}
