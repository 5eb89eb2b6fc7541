/* A backup is a .tar.gz file. Its first file, the manifest, has the name, the size and the SHA-256 of each other file. */
import { createHash } from 'node:crypto';
import { appendFileSync, createReadStream, createWriteStream, mkdirSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import { softwareVersion } from '@das/contracts';
import { getErrorMessage, secretBackupMark, tryOr } from '@das/kernel';
import { type EntryData, Parser, create } from 'tar';
import { describeOldTables, isBeforeOldestRelease, migrations } from '../database/migrations.js';
import { type Manifest, manifestName, manifestSchema, originSchema } from './manifest.js';
import { MaintenanceError } from './session.js';

/** The manifest is read into memory. This is enough for 2 million objects. */
const manifestBytesMax = 256 * 2 ** 20;
/** The headers and the padding of one file need at most this size, and so does the end of the archive. */
const framingBytesMax = 16 * 1024;

/** Packs the named files of a folder into a new private file, behind their manifest. */
export async function packArchive(
  file: string,
  { folder, names, signal }: { folder: string; names: readonly string[]; signal?: AbortSignal | undefined },
  facts: Omit<Manifest, 'files'>,
): Promise<void> {
  const files: Manifest['files'] = [];
  for (const name of names) {
    const hash = createHash('sha256');
    const source = createReadStream(join(folder, name), { signal });
    for await (const chunk of source) hash.update(chunk as Buffer);
    files.push({ name, bytes: source.bytesRead, sha256: hash.digest('hex') });
  }
  await writeFile(join(folder, manifestName), JSON.stringify({ ...facts, files }), { mode: 0o600 });
  // tar would pack the second name of a file as a link, which a restore refuses.
  const filter = (_: string, stats: object): boolean => Boolean(Object.assign(stats, { nlink: 1 }));
  // Most data is compressed already, so a higher level gains little.
  const options = { cwd: folder, filter, gzip: { level: 1 }, portable: true, strict: true };
  // By the mark, the file service recognizes a backup in a project, and keeps it from other machines.
  const mark = names.some((name) => name.startsWith('home/')) ? secretBackupMark : '';
  await writeFile(file, mark, { encoding: 'latin1', flag: 'wx', mode: 0o600 });
  await pipeline(create(options, [manifestName, ...names]), createWriteStream(file, { flags: 'a' }), { signal });
}

/**
 * Reads a whole backup, and returns its manifest. With `folder`, it also writes the files there, which are valid only after a success.
 * @throws MaintenanceError if the file is damaged or foreign, or comes from a newer version.
 */
export async function readArchive(file: string, folder?: string, signal?: AbortSignal): Promise<Manifest> {
  const reader = new ArchiveReader(file, folder);
  const chunks = createGunzip({ chunkSize: 64 * 1024 });
  // The loop reports the errors of both streams.
  pipeline(createReadStream(file), chunks, { signal }).catch(() => undefined);
  try {
    for await (const chunk of chunks) reader.write(chunk as Buffer);
    return reader.end();
  } catch (thrown) {
    signal?.throwIfAborted();
    // A full disk or a missing permission is no damage of the file.
    if (thrown instanceof MaintenanceError || (thrown as NodeJS.ErrnoException).syscall) throw thrown;
    throw new MaintenanceError(`${file} is not an intact backup: ${getErrorMessage(thrown)}`, {
      hint: 'nothing was restored; use an unchanged file of `das cluster backup`',
    });
  }
}

/** Receives the content of one file. */
interface Content {
  write(chunk: Uint8Array): void;
  end(): void;
}

/** Accepts only the regular files that the manifest lists. Unlike `entries` of `tar`, the parser also reports entries of unknown types. */
class ArchiveReader {
  readonly #parser = new Parser({ strict: true });
  #manifest: Manifest | undefined;
  #content: Content | undefined;
  #filesRead = 0;
  #bytesRead = 0;
  /** Limits the bytes outside of files, which the parser would skip without an end. */
  #bytesMax = 64 * framingBytesMax;
  #hasEnded = false;

  constructor(
    private readonly file: string,
    private readonly folder: string | undefined,
  ) {}

  write(chunk: Buffer): void {
    this.#parser.push(chunk);
    this.#parse();
    // The parser drops everything after the first block of zeros.
    const dropped = this.#hasEnded ? chunk.subarray(Math.max(0, this.#parser.offset - this.#bytesRead)) : undefined;
    this.#bytesRead += chunk.length;
    if (this.#bytesRead > this.#bytesMax || dropped?.some((byte) => byte !== 0))
      throw new Error('it has data outside of its files');
  }

  end(): Manifest {
    this.#parser.end();
    this.#parse();
    if (this.#manifest?.files.length !== this.#filesRead) throw new Error('it is incomplete');
    return this.#manifest;
  }

  #parse(): void {
    for (let event = this.#parser.next(); event !== undefined; event = this.#parser.next()) {
      if (event.type === 'entry') this.#content = this.#open(event.entry);
      else if (event.type === 'body') this.#content?.write(event.data);
      else if (event.type === 'entryEnd') this.#content?.end();
      else this.#hasEnded = true;
    }
  }

  #open(entry: EntryData): Content {
    if (entry.type !== 'File') throw new Error(`${JSON.stringify(entry.path)} is no regular file`);
    this.#bytesMax += entry.size + framingBytesMax;
    return this.#manifest ? this.#readFile(entry, this.#manifest.files[this.#filesRead]) : this.#readManifest(entry);
  }

  #readManifest(entry: EntryData): Content {
    if (entry.path !== manifestName || entry.size > manifestBytesMax) throw new Error('it has no manifest');
    const chunks: Uint8Array[] = [];
    return {
      write: (chunk) => void chunks.push(chunk),
      end: () => {
        this.#manifest = parseManifest(this.file, Buffer.concat(chunks).toString());
      },
    };
  }

  #readFile(entry: EntryData, listed: Manifest['files'][number] | undefined): Content {
    if (entry.path !== listed?.name || entry.size !== listed.bytes)
      throw new Error(`${JSON.stringify(entry.path)} differs from the manifest`);
    const hash = createHash('sha256');
    const path = this.folder && join(this.folder, listed.name);
    if (path) mkdirSync(dirname(path), { recursive: true });
    if (path) appendFileSync(path, '', { flag: 'ax', mode: 0o600 });
    return {
      write: (chunk) => {
        hash.update(chunk);
        if (path) appendFileSync(path, chunk);
      },
      end: () => {
        if (hash.digest('hex') !== listed.sha256) throw new Error(`its SHA-256 differs for ${listed.name}`);
        this.#filesRead += 1;
      },
    };
  }
}

function parseManifest(file: string, text: string): Manifest {
  const json = tryOr((): unknown => JSON.parse(text), undefined);
  // A newer version may write other fields and files. They are no damage, so the version is checked first.
  const origin = originSchema.safeParse(json).data;
  if (origin?.migrations.some((name, index) => migrations[index]?.name !== name))
    throw new MaintenanceError(`${file} has tables that DAS Node ${softwareVersion} does not know`, {
      hint: `nothing was restored; install version ${origin.version}, which wrote it, or a newer one`,
    });
  if (isBeforeOldestRelease(origin?.migrations ?? [])) {
    const { message, hint } = describeOldTables(file);
    throw new MaintenanceError(message, { hint });
  }
  const manifest = manifestSchema.safeParse(json).data;
  if (manifest === undefined) throw new Error('its manifest is not valid');
  return manifest;
}
