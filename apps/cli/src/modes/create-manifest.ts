import { existsSync } from 'node:fs';
import { decodeExactly, decodeSource, sha256 } from '@das/bundles';
import {
  type CommandSpec,
  type JobOptions,
  type Language,
  type NodeChoice,
  type Variables,
  withUnixLines,
  hasTrait,
  runtimes,
} from '@das/contracts';
import { toPlainJson } from '@das/input';
import { SystemClock, findShellProgram, getUserFolder, readTimeZone } from '@das/platform/basics';
import {
  type ClusterAccount,
  type LocalJobRecord,
  type WorkspaceManifest,
  type ManifestCode,
  createWorkspaceKey,
  describeSeries,
  readMachineFingerprint,
  readProcessSettings,
} from '@das/local-workspaces';
import { readSavedIncludes } from '@das/path-rules';
import { glob } from 'tinyglobby';
import { toSeriesKey } from '@das/workspace-client';
import { UsageError } from '../core/parse.js';
import { resolveNodePath } from '../input/node-paths.js';
import type { Program } from '../input/program.js';
import { suggestSimilarPath } from '../input/run-line/first-word.js';
import { inheritTransfer } from '../plan/transfer.js';
import type { ProcessIo } from '../process-io.js';
import { recallCodeAt } from './code-version.js';
import type { Draft } from './mode.js';
import { findLackingProgram, listNeededPrograms } from './needed-programs.js';
import { describeModules } from './project-modules.js';

/** All that a workspace manifest needs besides the job. */
export interface ManifestSource extends ClusterAccount {
  readonly io: ProcessIo;
  /** The values of `--include`. */
  readonly include: readonly string[];
  readonly transfer?: LocalJobRecord['transfer'];
  readonly isDetached?: boolean | undefined;
  /** `--yes`. */
  readonly acceptsChanges?: boolean | undefined;
  /** `das retry --in-doubt`. */
  readonly acceptsDoubts?: boolean | undefined;
  /** For a resubmission: the note of the old job. Nothing in a manifest comes from the cluster, which could otherwise choose what runs. */
  readonly earlier?: (LocalJobRecord & { readonly id: string }) | undefined;
  /** For a resubmission: the options of the old job that select its nodes. */
  readonly earlierChoice?: NodeChoice | undefined;
}

/** Describes a job and the environment of this process, under a new key. `included` comes from {@link expandIncludes}. @throws UsageError. */
export async function createManifest(
  { spec, program, joblog, key: idempotencyKey }: Draft,
  source: ManifestSource,
  included: readonly string[],
): Promise<WorkspaceManifest> {
  const { io, earlier, cluster, user } = source;
  const folder = earlier?.folder ?? io.cwd;
  const given = (spec['env'] ?? {}) as Variables;
  const variables = { ...readShellVariables(io), ...given };
  const { code, codeFolder, shellText } = await describeProgram(program, earlier);
  const codeAt =
    program === undefined && earlier !== undefined
      ? await recallCodeAt(earlier, (spec as JobOptions).origin)
      : undefined;
  // Only the file service uses these paths, but a wrong line must stop the submission.
  readSavedIncludes(getUserFolder(io.env));
  const include = [...(earlier?.grants.include ?? []), ...included];
  const names = [...(earlier?.grants.variables ?? []), ...Object.keys(given)];
  checkRecalledVariables(names, variables);
  const transfer = inheritTransfer(earlier?.transfer, source.transfer);
  const manifest = {
    key: createWorkspaceKey(),
    cluster,
    database: source.database,
    user,
    folder,
    codeFolder,
    code,
    params: { ...earlier?.params, ...toPlainJson((spec['params'] ?? {}) as LocalJobRecord['params']) },
    shellText,
    isDetached: source.isDetached,
    grants: { ...earlier?.grants, include: [...new Set(include)], variables: [...new Set(names)] },
    // The transfer options have no effect on a script with functions.
    transfer: hasTrait(code.language, 'acceptsHostPrograms')
      ? transfer
      : transfer && { ...transfer, keepsInputs: undefined },
    place: await readMachineFingerprint(folder).catch(({ code }: NodeJS.ErrnoException) => {
      throw new UsageError(`the folder of the job, ${folder}, cannot be opened (${code})`, {});
    }),
    codeAt: codeAt ?? new SystemClock().now(),
    interpreter: findInterpreter(code.language, folder, variables),
    variables,
    timeZone: readTimeZone(variables),
    ...readProcessSettings(io.callerAttributes),
  };
  // The repeat of an idempotency key gets the job of the first command, so it must not conflict with it.
  const series =
    code.command?.once === true || idempotencyKey !== undefined
      ? undefined
      : findSeries(manifest, earlier, joblog?.path);
  const modules = await describeModules(manifest, program === undefined ? earlier : undefined);
  return { ...manifest, series, modules, programs: listNeededPrograms(manifest) };
}

/** Like {@link findLackingProgram}, for a job that has no manifest yet. */
export async function predictLackingProgram(
  program: Program | undefined,
  source: ManifestSource,
): Promise<string | undefined> {
  const { io, earlier } = source;
  const transfer = inheritTransfer(earlier?.transfer, source.transfer);
  if (transfer === undefined) return undefined;
  const folder = earlier?.folder ?? io.cwd;
  return findLackingProgram({
    ...(await describeProgram(program, earlier)),
    transfer,
    folder,
    variables: readShellVariables(io),
  });
}

/** A resubmission stays in the series of its job, even with other code. A job of Python has none, so its resubmissions form one. */
function findSeries(
  manifest: WorkspaceManifest,
  earlier: ManifestSource['earlier'],
  log: string | undefined,
): WorkspaceManifest['series'] {
  if (earlier !== undefined) return { key: earlier.series?.key ?? earlier.id, log: earlier.series?.log };
  return { key: toSeriesKey(describeSeries(manifest, log)), log };
}

/** Returns the variables that a program would get if the user had started it instead of `das`. */
function readShellVariables({ env, callerVariables, callerNodeOptions }: ProcessIo): Variables {
  const entries =
    callerVariables === undefined
      ? Object.entries({ ...env, NODE_OPTIONS: callerNodeOptions ?? env['NODE_OPTIONS'] })
      : decodeExactly(callerVariables)
          .split('\0')
          .map((entry) => entry.split(/=(.*)/s));
  return Object.fromEntries(entries.flatMap(([name, value]) => (name && value !== undefined ? [[name, value]] : [])));
}

async function describeProgram(
  program: Program | undefined,
  earlier: LocalJobRecord | undefined,
): Promise<Pick<LocalJobRecord, 'code' | 'codeFolder' | 'shellText'>> {
  if (program === undefined && earlier !== undefined) return earlier;
  if (program === undefined) throw new TypeError('a new job needs a program');
  const { language } = program.spec['code'] as { readonly language: Language };
  const { filename, bytes = Buffer.of() } = program.code;
  const text = await decodeSource(Buffer.from(bytes), filename, language);
  const isCommand = hasTrait(language, 'runsCommand');
  const digest = sha256(isCommand ? withUnixLines(text) : text);
  const command = isCommand ? describeCommand(program.spec['command'], earlier?.code.command) : undefined;
  const shellText = command?.run === 'shell' ? text : undefined;
  return { code: { language, filename, digest, command }, codeFolder: program.folder, shellText };
}

/** As in the cluster, a corrected program keeps the arguments of the old one. */
function describeCommand(given: unknown, old: ManifestCode['command']): ManifestCode['command'] {
  const { run, words, once, stdin, values } = {
    ...old,
    words: undefined,
    ...(given as Pick<CommandSpec, 'run'> & Partial<CommandSpec>),
  };
  return { run, words: words ?? (run === old?.run ? old.words : []), once, stdin, values };
}

/** Returns the absolute paths of `--include`, each with its `:rw`. @throws UsageError. */
export async function expandIncludes({ include, io }: Pick<ManifestSource, 'include' | 'io'>): Promise<string[]> {
  return (await Promise.all(include.map((path) => expandInclude(path, io)))).flat();
}

/** A pattern stands for its current matches, as in a shell. Any other path need not exist yet. */
async function expandInclude(given: string, io: ProcessIo): Promise<string[]> {
  const [, typed = '', ending = ''] = /^(.*?)(:rw)?$/s.exec(given)!;
  if (typed === '') throw new UsageError('--include needs a path', { field: '--include' });
  const path = resolveNodePath(typed, io);
  const isPattern = /[*?[{]/.test(typed) && !existsSync(path);
  const options = { cwd: io.cwd, absolute: true, onlyFiles: false, expandDirectories: false };
  const matches = isPattern ? await glob(typed.startsWith('~') ? path : typed, options) : [];
  return (matches.length > 0 ? matches : [path]).map((one) => resolveNodePath(one, io) + ending);
}

/** Returns a note for each path to read that does not exist. That is no error, because an item can create it. */
export function describeMissingIncludes(included: readonly string[], io: ProcessIo): string[] {
  const missing = included.filter((path) => !path.endsWith(':rw') && !existsSync(path));
  return missing.map((path) => {
    const advice = suggestSimilarPath(path, io) ?? 'check the name, or add :rw if items create it';
    return `--include names ${path}, which does not exist; ${advice}`;
  });
}

/** The values of the old job were erased when it ended. */
function checkRecalledVariables(names: readonly string[], variables: Variables): void {
  const missing = names.find((name) => !Object.hasOwn(variables, name));
  if (missing === undefined) return;
  throw new UsageError(`the old job has --env ${missing}, but its value is not stored`, {
    field: '--env',
    hint: `add --env ${missing}=VALUE`,
  });
}

function findInterpreter(language: Language, folder: string, variables: Variables): string | undefined {
  const name = runtimes[language].interpreter;
  const path = name && findShellProgram(name, folder, variables['PATH']);
  if (name === undefined || path !== undefined) return path;
  throw new UsageError(`the script needs ${name}, which is not in your PATH`, {
    hint: 'install it, or use the interpreter of the nodes with --sandbox',
  });
}
