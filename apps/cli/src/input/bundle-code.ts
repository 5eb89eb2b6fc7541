/* Finds the files that the code of a job needs, and packs them into a bundle. */
import { access, constants, stat } from 'node:fs/promises';
import { basename, dirname, relative, resolve } from 'node:path';
import {
  type FoundFile,
  InvalidBundleError,
  UnlinkedFile,
  chooseEntry,
  findCaseConflicts,
  isOutside,
  listFolder,
  readArchive,
  readBundle,
} from '@das/bundles';
import { type Language, detectLanguage, limits, hasTrait, listExtensions } from '@das/contracts';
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
import { UsageError } from '../core/parse.js';
import type { ProcessIo } from '../process-io.js';
import { type Code, type CodeOptions, isArchive, isFolder, withUsageError } from './code.js';
import { createUnreadableFileError, readFileBytes } from './read-files.js';

/** The path of the script in its bundle. Undefined if a folder has none. */
interface Entry {
  readonly entry: string | undefined;
}

/** Holds the packed packages of all bundles of this command, until the process ends. */
const layer = new UnlinkedFile();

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
