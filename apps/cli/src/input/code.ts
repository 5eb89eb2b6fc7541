import { access, constants, stat } from 'node:fs/promises';
import { basename, dirname, relative, resolve } from 'node:path';
import {
  type FoundFile,
  type LocalBundle,
  InvalidBundleError,
  UnlinkedFile,
  chooseEntry,
  findCaseConflicts,
  isOutside,
  listFolder,
  encodeBundle,
  readArchive,
  readBundle,
} from '@das/bundles';
import { type ClusterClient, isCodeStored } from '@das/api-client';
import { type Language, detectLanguage, limits, hasTrait, listExtensions } from '@das/contracts';
import { formatBytes, formatCount } from '@das/kernel';
import {
  type CodeFiles,
  type ImportGraph,
  addPackageFiles,
  createProjectTest,
  findIncludedFiles,
  followImports,
  placeModules,
  checkArchivedFiles,
} from '@das/sent-files';
import type { CodeUpload } from '../client/multipart.js';
import { sendObjects } from '../client/upload-object.js';
import { UsageError } from '../core/parse.js';
import type { ProcessIo } from '../process-io.js';
import { createUnreadableFileError, readFileBytes } from './read-files.js';

export interface CodeOptions {
  readonly include?: readonly string[] | undefined;
  readonly entry?: string | undefined;
}

/** The code of a job: one script, or several files. */
export interface Code {
  /** The name of the script, folder or archive. It is also the default name of the job. */
  readonly filename: string;
  /** The script or the command. If there is also a bundle, it contains the files that the command uses. */
  readonly bytes?: Uint8Array;
  /** The language of the bundle. Undefined if the entry file determines it. */
  readonly language?: Language;
  readonly bundle?: LocalBundle;
  /** For a command: the files from which the bundle was made. */
  readonly sources?: readonly FoundFile[];
  readonly entry?: string;
  /** Notes for the user, which are not errors. */
  readonly remarks?: readonly string[];
}

/** The path of the script in its bundle. Undefined if a folder has none. */
interface Entry {
  readonly entry: string | undefined;
}

/** Holds the packed packages of all bundles of this command, until the process ends. */
const layer = new UnlinkedFile();

/** Returns whether the name of a file is the name of an archive. */
export const isArchive = (path: string): boolean => /\.(zip|tar|tgz|tar\.gz)$/i.test(path);

/** Creates the bundle for the argument of `das run`: a folder, an archive, or a script with its imports and `--include`. @throws UsageError. */
export async function openBundle(
  given: string,
  options: CodeOptions,
  { cwd, env }: Pick<ProcessIo, 'cwd' | 'env'>,
  language?: Language,
): Promise<Code> {
  const path = resolve(cwd, given);
  const whole = await isFolder(path);
  const include = options.include ?? [];
  let { entry } = options;
  const remarks: string[] = [];
  const note = (text: string): void => void remarks.push(text);
  const bundle = await withUsageError(given, async () => {
    if (!whole && isArchive(path)) {
      const archive = await readArchive(await readArchiveBytes(path, given));
      checkArchivedFiles(given, archive.files);
      return { ...archive, objects: [], paths: archive.files.map((file) => file.path) };
    }
    const code = whole
      ? await listFolderCode(path, entry, language)
      : await listScriptCode(path, await withScript(path, given, include, note), { cwd, env }, language);
    if (!whole) entry = code.entry;
    const field = code.entry === undefined ? '--include' : 'SCRIPT';
    const named = [cwd, path, ...include.map((name) => resolve(dirname(path), name))];
    return readBundle(await addPackageFiles(code, { env, named, field }), { entry: code.entry, layer });
  });
  for (const [a, b] of findCaseConflicts(bundle.paths))
    note(`${a} and ${b} are the same file on case-insensitive file systems`);
  return { filename: basename(path), bundle, remarks, entry, ...(language && { language }) };
}

/** Returns the file that the cluster will choose as the script. If there is none, the cluster refuses the job with the reason. */
function findScript(
  files: readonly FoundFile[],
  entry: string | undefined,
  language: Language | undefined,
): FoundFile | undefined {
  try {
    const chosen = chooseEntry(
      files.map(({ path }) => path),
      entry,
      listExtensions(language),
    );
    return files.find(({ path }) => path === chosen);
  } catch (thrown) {
    if (thrown instanceof InvalidBundleError) return undefined;
    throw thrown;
  }
}

/** Follows the imports of a script in JavaScript. A script in another language needs only itself. */
async function followScript(
  script: string | undefined,
  language?: Language,
  isWanted?: (path: string) => boolean,
): Promise<ImportGraph> {
  if (script !== undefined && hasTrait(language ?? detectLanguage(script), 'hasTraceableImports'))
    return followImports(script, isWanted && { isWanted });
  return { modules: script === undefined ? [] : [script], configuration: [], packages: [] };
}

/** A folder is sent with the files that its rules select, and with the packages that its script imports through them. */
async function listFolderCode(
  root: string,
  entry: string | undefined,
  language?: Language,
): Promise<CodeFiles & Entry> {
  const files = await listFolder(root);
  const script = findScript(files, entry, language);
  const paths = new Set(files.map(({ full }) => full));
  const { packages } = await followScript(script?.full, language, (path) => paths.has(path));
  return { root, files, packages, entry: script?.path };
}

/** A script is sent with its imports, which can be in the folders above it. */
async function listScriptCode(
  path: string,
  files: readonly FoundFile[],
  place: Pick<ProcessIo, 'cwd' | 'env'>,
  language?: Language,
): Promise<CodeFiles & Entry> {
  const included = files.filter(({ full }) => full !== path);
  const graph = await followScript(path, language, createProjectTest(path, place));
  const code = placeModules(graph, dirname(path), included);
  return { ...code, entry: relative(code.root, path) };
}

/**
 * Adds the files of `--include` to a command or a program. All files must be below `cwd`. `program` is the file of a program.
 * @throws UsageError.
 */
export async function withIncludedFiles(
  code: Code,
  { cwd: folder, env }: Pick<ProcessIo, 'cwd' | 'env'>,
  { include }: CodeOptions,
  program?: FoundFile,
): Promise<Code> {
  if (include === undefined && program === undefined) return code;
  const remarks: string[] = [];
  const find = async (): Promise<readonly FoundFile[]> => {
    const note = (text: string): void => void remarks.push(text);
    const files = await findIncludedFiles(folder, include ?? [], note);
    const named = [folder, program?.full ?? [], include ?? []].flat().map((name) => resolve(folder, name));
    // The program itself is the text of the job, and runs from the top of the bundle.
    const isInProject = program && createProjectTest(program.full, { cwd: folder, env });
    const isWanted = (path: string): boolean => !isOutside(relative(folder, path)) && isInProject?.(path) === true;
    const graph = await followScript(program?.full, undefined, isWanted);
    const code = placeModules({ ...graph, modules: graph.modules.slice(1) }, folder, files);
    return addPackageFiles(code, { env, named, field: program === undefined ? '--include' : 'SCRIPT' });
  };
  return { ...(await withFiles(code, await withUsageError('--include', find, '--include'), '--include')), remarks };
}

/** Adds files to the bundle of a command. The caller has checked that they may be sent. `field` has selected them. @throws UsageError. */
export async function withFiles(code: Code, files: readonly FoundFile[], field: string): Promise<Code> {
  const sources = [...files, ...(code.sources ?? [])];
  const bundle = await withUsageError(field, () => readBundle(sources, { layer }), field);
  return { ...code, bundle, sources, language: 'command' };
}

/** Returns whether `path` is an existing folder. */
export const isFolder = async (path: string): Promise<boolean> =>
  (await stat(path).catch(() => undefined))?.isDirectory() === true;

/** `whole`: the code is a folder or an archive. @throws UsageError if `--include` or `--entry` does not fit the code. */
export function checkCodeOptions({ include = [], entry }: CodeOptions, whole: boolean): void {
  if (whole && include.length > 0) {
    throw new UsageError('--include cannot be used with a folder or archive, which already contains all files', {
      field: '--include',
      expected: 'a script',
      hint: 'to exclude files of a folder, list them in .dasignore',
    });
  }
  if (!whole && entry !== undefined)
    throw new UsageError('--entry can only be used with a folder or archive', { field: '--entry' });
}

/** Returns the files on disk that contain the code. An archive counts as one file. @throws UsageError. */
export async function findCodeFiles(given: string, cwd: string): Promise<readonly FoundFile[]> {
  const path = resolve(cwd, given);
  const whole = await isFolder(path);
  return withUsageError(given, () => (whole ? listFolder(path) : withScript(path, given, [])));
}

async function readArchiveBytes(path: string, shown: string): Promise<Uint8Array> {
  const size = (await stat(path).catch(() => undefined))?.size ?? 0;
  if (size > limits.archiveBytesMax)
    throw new UsageError(`${shown} is too large`, {
      field: 'SCRIPT',
      expected: `at most ${limits.archiveBytesMax} bytes`,
    });
  return readFileBytes(path, shown, 'SCRIPT');
}

async function withScript(
  path: string,
  shown: string,
  include: readonly string[],
  note?: (text: string) => void,
): Promise<readonly FoundFile[]> {
  await access(path, constants.R_OK).catch((thrown: NodeJS.ErrnoException) => {
    throw createUnreadableFileError(shown, 'SCRIPT', thrown);
  });
  const files = new Map([[basename(path), { path: basename(path), full: path }]]);
  for (const file of await findIncludedFiles(dirname(path), include, note)) files.set(file.path, file);
  return [...files.values()];
}

/** Calls `action`. If the bundle is invalid, throws a UsageError. */
export async function withUsageError<T>(shown: string, action: () => Promise<T>, field = 'SCRIPT'): Promise<T> {
  try {
    return await action();
  } catch (thrown) {
    if (!(thrown instanceof InvalidBundleError)) throw thrown;
    const { message, expected } = thrown;
    throw new UsageError(`${shown}: ${message}`, { field, expected });
  }
}

/** Uploads the layer and the large files of a bundle, unless the cluster has them. @throws ProblemError, NoClusterError, UsageError. */
export async function sendLargeFiles(
  client: ClusterClient,
  bundle: LocalBundle,
  signal: AbortSignal = new AbortController().signal,
): Promise<void> {
  const layerDigest = bundle.files.find(({ isLayer }) => isLayer)?.digest;
  const layers = bundle.objects.filter(({ sha256 }) => sha256 === layerDigest);
  const packages = await sendObjects(client, layers, 'SCRIPT', signal);
  // The note explains a delay, which small packages do not cause.
  if (packages.bytes > limits.pageBytesMax) client.note(`sent the npm packages (${formatBytes(packages.bytes)})`);
  const large = bundle.objects.filter((object) => !layers.includes(object));
  const { files, bytes } = await sendObjects(client, large, '--include', signal);
  if (files > 0) client.note(`sent ${formatCount(files, 'included file')} (${formatBytes(bytes)})`);
}

/**
 * Uploads the large files, and returns the parts of a submission that contain the code. If the cluster already stores the bundle, only its
 * digest is sent.
 * @throws ProblemError, NoClusterError, UsageError.
 */
export async function createCodeParts(
  client: ClusterClient,
  { filename, bytes, bundle, entry, language }: Code,
  signal: AbortSignal,
): Promise<{ readonly spec: object; readonly code: CodeUpload | undefined }> {
  if (bundle === undefined) return { spec: {}, code: { filename, bytes: bytes ?? Buffer.of() } };
  await sendLargeFiles(client, bundle, signal);
  const named = { filename, entry, language, text: bytes && Buffer.from(bytes).toString() };
  if (await isCodeStored(client, bundle.digest, signal))
    return { spec: { code: { ...named, bundle: bundle.digest } }, code: undefined };
  return { spec: { code: named }, code: { filename, encode: () => encodeBundle(bundle) } };
}
