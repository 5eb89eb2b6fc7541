import { type Stats, createReadStream, createWriteStream } from 'node:fs';
import { type FileHandle, access, constants, open, readlink, realpath, rename, rm, stat } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { finished, pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { flushFolder } from '@das/atomic-fs';
import { ignoreMissing } from '@das/kernel';
import { parseOutputName } from '../../core/parse.js';
import { type ProcessIo, OutputError, toOutputError } from '../../process-io.js';
import { type FreshFile, cannotReplaceFile, createFreshFile, discard } from './fresh-file.js';

/** The destination of a result. */
export interface Destination {
  /** True if the output is in a temporary file until {@link finish}. To stop before that, call {@link abandon}, which deletes the file. */
  readonly temporary: boolean;
  /** @throws OutputClosedError, OutputError. */
  write(bytes: Uint8Array): Promise<void>;
  /** Completes the output. A file gets its final name. @throws OutputError. After this error, the caller must call {@link abandon}. */
  finish(): Promise<void>;
  /** Discards the output. An existing file keeps its content. A pipe or device keeps the bytes that were already written. */
  abandon(): Promise<void>;
}

type Outside = Pick<ProcessIo, 'cwd' | 'out'>;
/** The kind of a destination. `through` means that the output is written directly into a pipe, a device or an open file. */
type Target =
  | { readonly kind: 'stdout' }
  | { readonly kind: 'through'; readonly path: string }
  | { readonly kind: 'file'; readonly path: string; readonly before: Stats | undefined };

/** Maximum length of a chain of symbolic links, as in Linux. */
const linksMax = 40;
const standardOutput = /^(-|\/dev\/(stdout|fd\/1)|\/proc\/self\/fd\/1)$/;
/** Matches the path of an open file of this process, for example `/dev/fd/3`. Such a file cannot be replaced by a new file. */
const descriptor = /^\/(dev|proc\/self)\/fd\/\d+$/;

/** Checks a destination before the job starts. @throws OutputError if the result cannot be written to it; UsageError for its format. */
export async function checkOutput(output: string | undefined, io: Outside): Promise<void> {
  parseOutputName(output);
  const target = await resolveTarget(output, io);
  if (target.kind !== 'file') return;
  // The only reliable check is to create a file, because the mode of the folder alone does not determine the permission.
  await (await NewFile.open(output ?? '-', target.path, target.before)).abandon();
}

/**
 * Opens the destination of a result: standard output, a pipe, a device, or a new file. When the new file is complete, it replaces the
 * existing file. A name that ends in `.gz` gets compressed data.
 * @throws OutputError.
 */
export async function openDestination(output: string | undefined, io: Outside): Promise<Destination> {
  const { isGzip } = parseOutputName(output);
  const destination = await openTarget(output, io);
  return isGzip ? withGzip(destination) : destination;
}

function withGzip(into: Destination): Destination {
  const packed: Uint8Array[] = [];
  const gzip = createGzip().on('data', (bytes: Uint8Array) => packed.push(bytes));
  return {
    temporary: into.temporary,
    async write(bytes) {
      await new Promise((resolve) => gzip.write(bytes, resolve));
      await into.write(Buffer.concat(packed.splice(0)));
    },
    async finish() {
      await finished(gzip.end());
      await into.write(Buffer.concat(packed));
      await into.finish();
    },
    abandon() {
      gzip.destroy();
      return into.abandon();
    },
  };
}

async function openTarget(output: string | undefined, io: Outside): Promise<Destination> {
  const target = await resolveTarget(output, io);
  const name = output ?? '-';
  try {
    if (target.kind === 'stdout') return toStandardOutput(io);
    if (target.kind === 'file') return await NewFile.open(name, target.path, target.before);
    // Appends to the file. The path can refer to a file that this process already has open, such as `/dev/fd/3`, and that file must keep
    // its content.
    return toOpenFile(name, await open(target.path, constants.O_WRONLY | constants.O_APPEND));
  } catch (thrown) {
    throw toOutputError(name, thrown);
  }
}

async function resolveTarget(output: string | undefined, { cwd }: Outside): Promise<Target> {
  if (output === undefined || output === '-') return { kind: 'stdout' };
  try {
    const path = await followLinks(resolve(cwd, output));
    if (standardOutput.test(path)) return { kind: 'stdout' };
    const before = await stat(path).catch(ignoreMissing);
    if (before?.isDirectory()) throw Object.assign(new Error(), { code: 'EISDIR' });
    if (before) await access(path, constants.W_OK);
    if ((before && !before.isFile()) || descriptor.test(path)) return { kind: 'through', path };
    return { kind: 'file', path, before };
  } catch (thrown) {
    throw toOutputError(output, thrown);
  }
}

/**
 * Follows a chain of symbolic links. Returns the path at its end, even if no file exists there yet. Does not follow links of the kernel,
 * such as `/dev/stdout`.
 */
async function followLinks(path: string): Promise<string> {
  for (let links = 0; links <= linksMax; links++) {
    if (standardOutput.test(path) || descriptor.test(path)) return path;
    const target = await readlink(path).catch(() => undefined);
    if (target === undefined) return path;
    path = resolve(await realpath(dirname(path)), target);
  }
  throw Object.assign(new Error(), { code: 'ELOOP' });
}

async function append(handle: FileHandle, bytes: Uint8Array, name: string): Promise<void> {
  await handle.writeFile(bytes).catch((thrown: unknown) => {
    throw toOutputError(name, thrown);
  });
}

const toStandardOutput = ({ out }: Outside): Destination => ({
  temporary: false,
  write: out,
  finish: async () => undefined,
  abandon: async () => undefined,
});

const toOpenFile = (name: string, handle: FileHandle): Destination => ({
  temporary: false,
  write: (bytes) => append(handle, bytes, name),
  finish: () => handle.close(),
  abandon: () => handle.close().catch(() => undefined),
});

/**
 * Writes a temporary file and renames it when it is complete, so that no reader sees an incomplete result. If the existing file cannot be
 * replaced, `finish` copies the content into that file.
 */
class NewFile implements Destination {
  readonly temporary = true;
  private constructor(
    private readonly name: string,
    private readonly path: string,
    private readonly fresh: FreshFile,
    private readonly replaces: boolean,
  ) {}

  /** @throws OutputError. In this case, no temporary file remains. */
  static async open(name: string, path: string, before: Stats | undefined): Promise<NewFile> {
    try {
      return new NewFile(name, path, await createFreshFile(path, before), before !== undefined);
    } catch (thrown) {
      if (before !== undefined || !cannotReplaceFile(thrown)) throw toOutputError(name, thrown);
      throw new OutputError(`${name} cannot be written (cannot create a file in ${dirname(path)})`);
    }
  }

  write(bytes: Uint8Array): Promise<void> {
    return append(this.fresh.handle, bytes, this.name);
  }
  async finish(): Promise<void> {
    try {
      await this.fresh.handle.sync();
      await this.fresh.handle.close();
      await rename(this.fresh.path, this.path).catch((thrown: unknown) => this.#writeInto(thrown));
      await flushFolder(dirname(this.path));
    } catch (thrown) {
      throw toOutputError(this.name, thrown);
    }
  }
  async abandon(): Promise<void> {
    await discard(this.fresh);
  }

  async #writeInto(thrown: unknown): Promise<void> {
    if (!this.replaces || !cannotReplaceFile(thrown)) throw thrown;
    await pipeline(createReadStream(this.fresh.path), createWriteStream(this.path, { flush: true }));
    await rm(this.fresh.path, { force: true });
  }
}
