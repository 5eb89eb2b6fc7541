import { type FileHandle, chmod, mkdir, open, readFile, readdir, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { replaceFile } from '@das/atomic-fs';
import { getErrorMessage, ignoreMissing } from '@das/kernel';
import {
  type FoundFile,
  type SpoolFile,
  type TornFile,
  countFileBytes,
  decodeHeader,
  encodeFile,
  headerBytes,
  isHeaderIntact,
  isPayloadIntact,
  spoolNamePattern,
} from './spool-file.js';

/**
 * Maximum number of torn (damaged or incomplete) files that are kept for inspection. If there are more, the first ones in the order of
 * their names are deleted.
 */
export const tornFilesMax = 16;
const tornSuffix = '.torn';
/** The suffix of the temporary files of {@link replaceFile}. */
const newSuffix = '.new';

/** Returns whether the spool created the file, and may therefore delete it. */
const isSpoolFile = (name: string, suffix: string): boolean =>
  name.endsWith(suffix) && spoolNamePattern.test(name.slice(0, -suffix.length));

/**
 * Stores outputs so that they survive a restart or a crash of the executor or the machine. Two processes must not use the same folder at
 * the same time.
 * Each output is a file. Only the user of this process can access the folder (0700) and its files (0600).
 */
export class FolderSpool {
  constructor(private readonly folder: string) {}

  /**
   * Returns the complete files, and the damaged files that were set aside. A damaged file causes no error.
   * @throws the error of the system if the folder is unusable.
   */
  async open(): Promise<{ found: FoundFile[]; torn: TornFile[] }> {
    await this.#makeFolder();
    const found: FoundFile[] = [];
    const torn: TornFile[] = [];
    for (const name of (await readdir(this.folder)).sort()) {
      // An interrupted write has left a file with this suffix. Its output was never reported as stored, so the file can be deleted.
      if (isSpoolFile(name, newSuffix)) await rm(this.#getPath(name), { force: true });
      if (!spoolNamePattern.test(name)) continue;
      const checked = await this.#check(name);
      if ('reason' in checked) torn.push(checked);
      else found.push(checked);
    }
    for (const { name } of torn) await this.setAside(name);
    await this.#tidyTorn();
    return { found, torn };
  }

  /**
   * Writes an output. Resolves with the size of the file when a crash of the machine can no longer destroy the file.
   * @throws the error of the system if the disk rejects the write. No part of the output is then left on disk.
   */
  async write(name: string, file: SpoolFile): Promise<number> {
    if (!spoolNamePattern.test(name)) throw new RangeError(`not a name of the spool: ${JSON.stringify(name)}`);
    try {
      const pieces = encodeFile(file);
      await this.#makeFolder();
      await replaceFile(this.#getPath(name), pieces);
      return pieces.reduce((sum, { length }) => sum + length, 0);
    } catch (error) {
      await this.remove(name).catch(() => undefined);
      throw error;
    }
  }

  /**
   * Reads an output. If its file is damaged, sets the file aside and returns the reason.
   * @throws the error of the system if the disk cannot be read at the moment.
   */
  async read(name: string): Promise<{ head: string; raw: Uint8Array } | TornFile> {
    const path = this.#getPath(name);
    const bytes = await readFile(path).catch(ignoreMissing);
    if (bytes === undefined) return { name, reason: 'the file is missing' };
    const header = decodeHeader(bytes);
    const rawAt = headerBytes + (header?.headBytes ?? 0);
    const head = bytes.subarray(headerBytes, rawAt);
    const raw = bytes.subarray(rawAt);
    if (header === undefined || !isHeaderIntact(header, head) || !isPayloadIntact(header, raw))
      return this.#setTornAside({ name, reason: 'its content does not match its checksum' });
    return { head: head.toString(), raw };
  }

  /** Renames a file, so that it is not found again. If the rename fails, the file stays and is checked again at the next start. */
  async setAside(name: string): Promise<void> {
    await rename(this.#getPath(name), this.#getPath(`${name}${tornSuffix}`)).catch(() => undefined);
  }

  /** Removes an output. Does nothing if its file is missing. @throws the error of the system. */
  async remove(name: string): Promise<void> {
    await rm(this.#getPath(name), { force: true });
  }

  #getPath(name: string): string {
    return join(this.folder, name);
  }

  /**
   * Creates the folder and restricts its permissions. This is repeated before each write, because another program can delete or change the
   * folder.
   */
  async #makeFolder(): Promise<void> {
    await mkdir(this.folder, { recursive: true, mode: 0o700 });
    await chmod(this.folder, 0o700);
  }

  async #check(name: string): Promise<FoundFile | TornFile> {
    try {
      const handle = await open(this.#getPath(name), 'r');
      try {
        return await checkContent(handle, name);
      } finally {
        await handle.close();
      }
    } catch (error) {
      return { name, reason: getErrorMessage(error) };
    }
  }

  async #setTornAside(torn: TornFile): Promise<TornFile> {
    await this.setAside(torn.name);
    return torn;
  }

  async #tidyTorn(): Promise<void> {
    const torn = (await readdir(this.folder)).filter((name) => isSpoolFile(name, tornSuffix)).sort();
    for (const name of torn.slice(0, Math.max(torn.length - tornFilesMax, 0)))
      await rm(this.#getPath(name), { force: true, recursive: true });
  }
}

async function checkContent(handle: FileHandle, name: string): Promise<FoundFile | TornFile> {
  const { size } = await handle.stat();
  const header = decodeHeader(await readExactly(handle, 0, headerBytes));
  if (header === undefined) return { name, reason: 'it does not start with a valid header' };
  if (countFileBytes(header) !== size) return { name, reason: `it has ${size} of ${countFileBytes(header)} bytes` };
  const head = await readExactly(handle, headerBytes, header.headBytes);
  if (!isHeaderIntact(header, head)) return { name, reason: 'its header does not match its checksum' };
  return { name, head: head.toString(), bytes: size };
}

async function readExactly(handle: FileHandle, position: number, length: number): Promise<Buffer> {
  const { buffer, bytesRead } = await handle.read({ buffer: Buffer.alloc(length), position });
  return buffer.subarray(0, bytesRead);
}
