import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { appendFile, chmod, mkdir, mkdtempDisposable, readdir, rename, rm, stat, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { flushFolder, flushTree } from '@das/atomic-fs';
import { getErrorMessage } from '@das/kernel';
import { type Env, StartError, SystemClock } from '@das/platform/basics';
import { type Archive, type Pin, getFileName, listArchives, sumBytes } from './core/pins.js';
import { DownloadError, download, readPredownloaded } from './download.js';
import { unpack } from './unpack.js';

export interface InstallOptions {
  /** Selects the folder, the proxies and the mirrors. */
  readonly env: Env;
  readonly signal?: AbortSignal;
  /** Is called only if something must be installed. */
  readonly onProgress?: (doneBytes: number, totalBytes: number) => void;
}

const draftPrefix = '.draft-';
/** A draft of this age belongs to a process that was killed (ms). */
const draftAgeMsMax = 24 * 3_600_000;

/**
 * Installs each program as `folder/ID`. That folder appears only when it is complete, on the disk, and known to run. If two processes
 * install the same program, the first rename wins.
 * @throws StartError; the reason of the signal.
 */
export async function installPins(pins: readonly Pin[], folder: string, options: InstallOptions): Promise<void> {
  try {
    await createFolder(folder);
    await removeOldDrafts(folder);
    await using drafts = await mkdtempDisposable(join(folder, draftPrefix));
    await fillDrafts(pins, drafts.path, options);
    for (const pin of pins) await publish(pin, join(drafts.path, pin.id), folder);
  } catch (thrown) {
    options.signal?.throwIfAborted();
    throw await explainFailure(thrown, pins, folder);
  }
}

/** The workers and servers of root run as other users, who need access despite the umask. An existing folder keeps its mode. */
async function createFolder(folder: string): Promise<void> {
  const first = await mkdir(folder, { recursive: true });
  if (first === undefined || process.getuid?.() !== 0) return;
  for (let path = folder; path.startsWith(first); path = dirname(path)) await chmod(path, 0o755);
}

async function removeOldDrafts(folder: string): Promise<void> {
  for (const name of (await readdir(folder)).filter((entry) => entry.startsWith(draftPrefix))) {
    const found = await stat(join(folder, name)).catch(() => undefined);
    if (found && new SystemClock().now() - found.mtimeMs > draftAgeMsMax)
      await rm(join(folder, name), { recursive: true, force: true });
  }
}

const getPredownloadFolder = (folder: string): string => join(folder, 'downloads');

async function fillDrafts(pins: readonly Pin[], drafts: string, options: InstallOptions): Promise<void> {
  const { env, signal, onProgress } = options;
  const archives = listArchives(pins);
  for (const { id } of pins) await mkdir(join(drafts, id));
  for (const [index, archive] of archives.entries()) {
    const onBytes = (bytes: number): void =>
      onProgress?.(sumBytes(archives.slice(0, index)) + bytes, sumBytes(archives));
    const content =
      (await readPredownloaded(archive, getPredownloadFolder(dirname(drafts)))) ??
      (await download(archive, { env, signal, onBytes }));
    onBytes(archive.bytes);
    for (const pin of pins.filter((one) => one.archives.some(({ sha256 }) => sha256 === archive.sha256)))
      await unpack(getFileName(archive), content, pin, join(drafts, pin.id));
    signal?.throwIfAborted();
  }
}

async function publish({ id, main, append = {} }: Pin, draft: string, folder: string): Promise<void> {
  for (const [path, text] of Object.entries(append)) {
    await mkdir(dirname(join(draft, path)), { recursive: true });
    await appendFile(join(draft, path), text, { mode: 0o755 });
  }
  if (process.getuid?.() === 0) await promisify(execFile)('chmod', ['-R', 'a+rX', draft]);
  if (main !== undefined) await checkProgram(id, join(draft, main), folder);
  await flushTree(draft);
  await rename(draft, join(folder, id)).catch((thrown: unknown) => {
    if (!existsSync(join(folder, id))) throw thrown;
  });
  await flushFolder(folder);
}

async function checkProgram(id: string, file: string, folder: string): Promise<void> {
  await promisify(execFile)(file, ['--version'], { env: {} }).catch((thrown: unknown) => {
    throw new StartError(`the downloaded ${id} does not run here: ${getErrorMessage(thrown).trim()}`, {
      hint: id.startsWith('nats-server')
        ? `this build needs glibc 2.34; copy nats-server from https://github.com/nats-io/nats-server/releases into ${join(folder, 'bin')}`
        : 'it needs glibc 2.28, and a folder without noexec (DAS_PROGRAMS_DIR); or use the package manager of your system',
    });
  });
}

async function explainFailure(thrown: unknown, pins: readonly Pin[], folder: string): Promise<StartError> {
  if (thrown instanceof StartError) return thrown;
  if (!(thrown instanceof DownloadError))
    return new StartError(`cannot install programs in ${folder}: ${getErrorMessage(thrown)}`, {
      hint: 'set DAS_PROGRAMS_DIR to a folder in which you can write 400 MB',
    });
  const brought = getPredownloadFolder(folder);
  const isMissing = (archive: Archive): boolean => !existsSync(join(brought, getFileName(archive)));
  const urls = listArchives(pins).flatMap((archive) => (isMissing(archive) ? `${archive.urls[0]}\n` : []));
  const list = join(brought, 'urls.txt');
  await mkdir(brought, { recursive: true });
  await writeFile(list, urls.join(''));
  return new StartError(`a download has failed: ${thrown.message}`, {
    hint: `check the network and HTTPS_PROXY, and repeat your command. If a proxy has its own certificate, set SSL_CERT_FILE to the file of its authority. Without a network, run \`wget -i urls.txt\` on another machine with a copy of ${list}, and put the files into ${brought}`,
  });
}
