import { createHash } from 'node:crypto';
import {
  chmodSync,
  closeSync,
  copyFileSync,
  existsSync,
  lstatSync,
  mkdirSync,
  openSync,
  readSync,
  readdirSync,
  readlinkSync,
  rmSync,
  rmdirSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { type CopyRefusal, type FileEntry, type PathFacts, type Zone, fileBlockBytes } from '@das/contracts';
import type { Block, Listing, ViewChange, ViewSource } from '../view/ports.js';

const toDigest = (text: string): string => createHash('sha256').update(text).digest('hex');
const getCode = (error: unknown): string => (error as { code: string }).code;

/** The files of this machine as those of a submitter. */
export class LocalSource implements ViewSource {
  readonly refusals: CopyRefusal[] = [];
  /** The path and the index of each block that the view has requested. */
  readonly fetched: string[] = [];
  /** Each fetch waits for the result of this function. */
  beforeFetch: (path: string) => unknown = () => undefined;

  constructor(
    readonly cache: string,
    private readonly findZone: (path: string) => Zone,
  ) {}

  async stat(path: string): Promise<PathFacts> {
    const zone = this.findZone(path);
    if (zone === 'hidden') return { zone };
    try {
      return { zone, entry: readEntry(path) };
    } catch (error) {
      return { zone, error: getCode(error) };
    }
  }

  async list(path: string): Promise<Listing> {
    if (!existsSync(path)) return { error: 'ENOENT' };
    const names = readdirSync(path).map(async (name) => [name, await this.stat(join(path, name))] as const);
    return { names: new Map(await Promise.all(names)) };
  }

  async fetch(path: string, { version }: FileEntry, block: number): Promise<Block> {
    this.fetched.push(`${path}:${block}`);
    await this.beforeFetch(path);
    const file = join(this.cache, `${version}-${block}`);
    if (existsSync(file)) return { file };
    const [handle, buffer] = [openSync(path, 'r'), Buffer.alloc(fileBlockBytes)];
    writeFileSync(file, buffer.subarray(0, readSync(handle, buffer, 0, fileBlockBytes, block * fileBlockBytes)));
    closeSync(handle);
    chmodSync(file, 0o644);
    return { file };
  }

  refuse(refusal: CopyRefusal): void {
    this.refusals.push(refusal);
  }
}

function readEntry(path: string): FileEntry {
  const stats = lstatSync(path, { bigint: true });
  const kind = stats.isFile() ? 'file' : stats.isDirectory() ? 'folder' : stats.isSymbolicLink() ? 'link' : 'other';
  return {
    kind,
    bytes: Number(stats.size),
    mode: Number(stats.mode) & 0o777,
    modifiedNs: String(stats.mtimeNs),
    links: Number(stats.nlink),
    ...(kind === 'link' && { target: readlinkSync(path) }),
    version: toDigest([path, stats.ino, stats.size, stats.mode, stats.ctimeNs].join()),
  };
}

/** Applies changes in their order. @throws Error if a path is not what the view has seen, or if the order is wrong. */
export function applyChanges(changes: readonly ViewChange[]): void {
  const findVersion = (path: string) =>
    lstatSync(path, { throwIfNoEntry: false }) ? readEntry(path).version : undefined;
  for (const { change } of changes)
    if (findVersion(change.path) !== change.seen) throw new Error(`${change.path} has changed`);
  for (const { change, content } of changes) {
    const { kind, path, seen } = change;
    if (kind === 'folder' && seen === undefined) mkdirSync(path);
    if (kind !== 'folder' && seen !== undefined) (lstatSync(path).isDirectory() ? rmdirSync : rmSync)(path);
    if (kind === 'file') copyFileSync(content!, path);
    if (kind !== 'removal') chmodSync(path, change.mode);
  }
}
