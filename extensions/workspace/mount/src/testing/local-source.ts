import { createHash } from 'node:crypto';
import {
  type BigIntStats,
  chmodSync,
  closeSync,
  existsSync,
  lstatSync,
  openSync,
  readSync,
  readdirSync,
  readlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import type { FallbackReason } from '@das/contracts';
import {
  type FileAttribute,
  type FileEntry,
  type PathFacts,
  type Zone,
  fileExtentBytes,
} from '@das/contracts/file-protocol';
import { Helper } from '@das/file-service';
import type { Extent, Listing, MountSource } from '../ports.js';

const toDigest = (text: string): string => createHash('sha256').update(text).digest('hex');
/** Returns the version of an entry. */
export const toVersion = ({ dev, ino, size, mode, ctimeNs }: BigIntStats): string =>
  toDigest([dev, ino, size, mode, ctimeNs].join());
const getCode = (error: unknown): string => (error as { code: string }).code;

/** The files of this machine as those of a submitter. */
export class LocalSource implements MountSource {
  readonly helper = new Helper();
  clockOffsetMs = 0;
  readonly fallbacks: FallbackReason[] = [];
  /** The path and the index of each extent that the mount has requested. */
  readonly fetched: string[] = [];
  /** Each fetch waits for the result of this function. */
  beforeFetch: (path: string) => unknown = () => undefined;

  constructor(
    readonly cache: string,
    readonly findZone: (path: string) => Zone,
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

  async readAttributes(path: string): Promise<FileAttribute[]> {
    return (await this.helper.ask('attributes', { path })).attributes;
  }

  async fetch(path: string, { version }: FileEntry, extent: number): Promise<Extent> {
    this.fetched.push(`${path}:${extent}`);
    await this.beforeFetch(path);
    const file = join(this.cache, `${version}-${extent}`);
    if (existsSync(file)) return { file };
    const handle = openSync(path, 'r');
    const buffer = Buffer.alloc(fileExtentBytes);
    writeFileSync(file, buffer.subarray(0, readSync(handle, buffer, 0, fileExtentBytes, extent * fileExtentBytes)));
    closeSync(handle);
    chmodSync(file, 0o644);
    return { file };
  }

  fallBack(fallback: FallbackReason): void {
    this.fallbacks.push(fallback);
  }
}

function readEntry(path: string): FileEntry {
  const stats = lstatSync(path, { bigint: true });
  const kind = stats.isFile() ? 'file' : stats.isDirectory() ? 'folder' : stats.isSymbolicLink() ? 'link' : 'other';
  return {
    kind,
    bytes: Number(stats.size),
    mode: Number(stats.mode) & 0o7777,
    modifiedNs: String(stats.mtimeNs),
    accessedNs: String(stats.atimeNs),
    changedNs: String(stats.ctimeNs),
    blocks: Number(stats.blocks),
    device: Number(stats.dev),
    group: Number(stats.gid),
    links: Number(stats.nlink),
    ...(kind === 'link' && { target: readlinkSync(path) }),
    version: toVersion(stats),
  };
}
