import { chmod, lstat, lutimes, mkdir, readdir, readlink, rmdir, symlink, unlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { decodeExactly, encodeExactly } from '@das/bundles';
import type { FileChange, TransferInput } from '@das/contracts/file-protocol';
import { type FolderStates, type HostEntry, type PlacedInput, isUntouched, isOfHost } from '@das/transfer-folders';
import type { MountChange } from '@das/mount';
import { getKind } from '@das/file-service';

/** Returns the folder of a worker that stands for the root folder of the submitter. It is deleted with the worker. */
export const getTransferRoot = (workerFolder: string): string => join(workerFolder, 'root');

/** Returns the folder of a worker that stands for the TMPDIR of the submitter. It is deleted with the worker. */
export const getTempFolder = (workerFolder: string): string => join(workerFolder, 'tmp');

/**
 * The copies of the submitter's files for one worker. An untouched file stays for the next part that needs it. All paths are the submitter's.
 * All methods throw file system errors.
 */
export class TransferFolder {
  #placed = new Map<string, PlacedInput>();
  #startedNs = 0n;

  constructor(readonly root: string) {}

  /** Deletes all that differs from the inputs. Returns the inputs that are missing now. */
  async prune(inputs: readonly TransferInput[]): Promise<TransferInput[]> {
    await mkdir(this.root).catch(ignoreExisting);
    const found = await this.#scan();
    const kept = new Set(inputs.filter((input) => this.#isValid(input, found.get(input.path))).map(({ path }) => path));
    for (const [path, { kind }] of [...found].toReversed())
      if (!kept.has(path)) await (kind === 'folder' ? rmdir : unlink)(this.#locate(path));
    return inputs.filter(({ path }) => !kept.has(path));
  }

  /** Creates one input, whose folder must exist. Only a file reads its `content`. */
  async place(input: TransferInput, content: AsyncIterable<Uint8Array>): Promise<void> {
    const { kind, target } = input.entry;
    const address = this.#locate(input.path);
    if (kind === 'folder') return mkdir(address, 0o700).then(() => undefined);
    if (target === undefined) await writeFile(address, content, { flag: 'wx', mode: 0o600 });
    else
      await symlink(
        target.startsWith('/') && !isOfHost(target) ? this.#locate(target) : encodeExactly(target),
        address,
      );
    await this.#finish(input);
  }

  /** Must be called when all inputs are placed. Every later change is noticed. */
  async seal(inputs: readonly TransferInput[]): Promise<void> {
    for (const input of inputs.toReversed()) if (input.entry.kind === 'folder') await this.#finish(input);
    const placed = inputs.map(({ path, mayChange }) => [path, { ...this.#placed.get(path)!, mayChange }] as const);
    this.#placed = new Map(placed);
    // The clock of a file system ticks coarsely, and a change within the same tick would keep the time of its file.
    const placedNs = await this.#readClock();
    do this.#startedNs = await this.#readClock();
    while (this.#startedNs === placedNs);
  }

  /** Returns whether the part has got an entry at this path. */
  has(path: string): boolean {
    return this.#placed.has(path);
  }

  /** No item may be running. */
  async readStates(clockOffsetMs: number): Promise<FolderStates> {
    return {
      before: this.#placed,
      after: await this.#scan(),
      periodNs: [this.#startedNs, await this.#readClock()],
      clockOffsetNs: BigInt(Math.round(clockOffsetMs)) * 1_000_000n,
    };
  }

  /** Adds to a change the content of the file at `path`. */
  addContent(change: FileChange, path = change.path): MountChange {
    if (!('bytes' in change) || change.bytes === 0) return { change };
    return { change, content: { file: this.root + path, ranges: [[0, change.bytes]] } };
  }

  #isValid({ path, entry }: TransferInput, found: HostEntry | undefined): boolean {
    if (found === undefined || entry.kind === 'folder') return found?.kind === entry.kind;
    const old = this.#placed.get(path);
    return old?.entry.version === entry.version && isUntouched(old.placed, found);
  }

  async #finish(input: TransferInput): Promise<void> {
    const { path, entry } = input;
    if (entry.kind !== 'link') await chmod(this.#locate(path), entry.mode & 0o777);
    await lutimes(this.#locate(path), toSeconds(entry.accessedNs), toSeconds(entry.modifiedNs));
    this.#placed.set(path, { ...input, placed: await this.#read(path) });
  }

  /** Adds the entries below a folder, each folder before its content. Follows no link. Leaves each folder open to its owner. */
  async #scan(folder = '', found = new Map<string, HostEntry>()): Promise<Map<string, HostEntry>> {
    const names = await readdir(this.#locate(folder), 'buffer');
    const paths = names.map((name) => `${folder}/${decodeExactly(name)}`).sort();
    for (const [path, entry] of await Promise.all(paths.map(async (one) => [one, await this.#read(one)] as const))) {
      found.set(path, entry);
      if (entry.kind !== 'folder') continue;
      if ((entry.mode & 0o700) !== 0o700) await chmod(this.#locate(path), 0o700);
      await this.#scan(path, found);
    }
    return found;
  }

  async #read(path: string): Promise<HostEntry> {
    const stats = await lstat(this.#locate(path), { bigint: true });
    const target = stats.isSymbolicLink() ? decodeExactly(await readlink(this.#locate(path), 'buffer')) : undefined;
    return {
      kind: getKind(stats),
      bytes: Number(stats.size),
      mode: Number(stats.mode) & 0o7777,
      links: Number(stats.nlink),
      target: target?.startsWith(`${this.root}/`) ? target.slice(this.root.length) : target,
      inode: stats.ino,
      modifiedNs: stats.mtimeNs,
      changedNs: stats.ctimeNs,
    };
  }

  /** Returns the time of the file system, whose clock can be on a server (ns). */
  async #readClock(): Promise<bigint> {
    await lutimes(this.root, 0, 0);
    return (await lstat(this.root, { bigint: true })).ctimeNs;
  }

  #locate(path: string): Buffer {
    return encodeExactly(this.root + path);
  }
}

/** Node.js replaces a negative number by the current time, but takes a text as it is. */
const toSeconds = (ns: string): string => `${Number(BigInt(ns) / 1_000n) / 1e6}`;

function ignoreExisting(error: NodeJS.ErrnoException): void {
  if (error.code !== 'EEXIST') throw error;
}
