import { stat } from 'node:fs/promises';
import { hostname } from 'node:os';
import { dirname, relative, resolve } from 'node:path';
import { isOutside } from '@das/bundles';
import type { ClusterClient } from '@das/api-client';
import { type JobView, type Origin, type Submission, api, limits, originSchema } from '@das/contracts';
import { findIncludedFiles } from '@das/sent-files';
import type { GnuSettings } from '@das/gnu-options';
import type { Context } from '../context.js';
import { UsageError } from '../core/parse.js';
import type { ItemPlan } from '../plan/items.js';
import type { Downloads, OutputPlan } from '../plan/output.js';
import type { ProgramPlan } from '../plan/program.js';
import { findCodeFiles } from './bundle-code.js';
import { findFiles } from './find-files.js';

/* A job stores which local files it came from and where its result goes, so that `das retry` can continue with them. */

type Source = Origin['sources'][number];

type StoredGnuOptions = NonNullable<Origin['gnuOptions']>;

/** The parts of a plan that name local files. A resubmission has no items of its own. */
interface LocalFiles {
  readonly program: ProgramPlan;
  readonly output: OutputPlan;
  readonly items?: ItemPlan;
}

const getClient = (): string => `${process.getuid?.() ?? ''}@${hostname()}`;

/**
 * Returns the submission of a job. A user can write any origin, and would so choose which files an operator writes or sends. So the origin
 * of another user's job loses its client.
 */
export async function readSubmission(client: ClusterClient, { id, owner }: JobView): Promise<Submission> {
  const submission = await client.call(api.getSubmission, { job: id });
  const { origin } = submission;
  if (!isOwn(origin) || owner === (await client.call(api.getSession, {})).user) return submission;
  return { ...submission, origin: { ...origin, client: '' } };
}

/** Returns whether this user has submitted the job on this machine. The origin must come from {@link readSubmission}. */
export const isOwn = (origin: Origin | undefined): origin is Origin => origin?.client === getClient();

/** Returns the job and the node of the item in which this process runs. */
function findParent({ DAS_JOB: job, DAS_NODE: node }: Context['io']['env']): Origin['parent'] {
  return job === undefined ? undefined : originSchema.shape.parent.safeParse({ job, node }).data;
}

/** Returns the origin of a command that runs once, which has no local files. */
export function createBareOrigin({ cwd, env }: Context['io']): Origin {
  return { client: getClient(), parent: findParent(env), folder: cwd, sources: [] };
}

/** Returns the origin of a new job. A resubmission passes the sources of the old job that it keeps. */
export function createOrigin(
  { io: { cwd, env }, clock }: Context,
  plan: LocalFiles,
  kept: readonly Source[] = [],
): Origin {
  const { script, include = [] } = plan.program;
  const { output, outputDir, withItems, rawCells, gnu } = plan.output;
  const { input = [], files = [] } = plan.items ?? {};
  const readAt = clock.now();
  const list = (role: Source['role'], paths: readonly string[], folder = cwd): Source[] =>
    paths.filter((path) => path !== '-').map((path) => ({ role, folder, path, readAt }));
  const sources = [
    ...list('script', script === undefined ? [] : [script]),
    ...list('include', include, script && dirname(resolve(cwd, script))),
    ...kept,
    ...list('input', [...input, ...files]),
  ];
  return {
    client: getClient(),
    output: output === undefined || output === '-' ? undefined : resolve(cwd, output),
    outputDir: outputDir === undefined ? undefined : resolve(cwd, outputDir),
    withItems,
    rawCells,
    gnuOptions: describeGnuOptions(gnu, cwd),
    parent: findParent(env),
    folder: cwd,
    sources: sources.slice(0, limits.originSourcesMax),
  };
}

function describeGnuOptions(options: GnuSettings, cwd: string): StoredGnuOptions | undefined {
  const { tagString, verbose, traces, lineBuffer, keepsOrder, joblog, resultsDir, groupedLists } = options;
  if ((tagString ?? verbose ?? traces ?? lineBuffer ?? joblog ?? resultsDir) === undefined) return undefined;
  const paths = {
    joblog: joblog === undefined || joblog === '-' ? undefined : resolve(cwd, joblog.replace(/^\+/, '')),
    resultsDir: resultsDir && resolve(cwd, resultsDir),
  };
  return { tagString, verbose, traces, lineBuffer, keepsOrder, groupedLists, ...paths };
}

/**
 * Returns the options of GNU parallel that a resubmission takes from the old job. The cluster must not choose where files are written. A joblog is
 * safe, because any other file is refused. So is a folder for results, unless placeholders lead out of it.
 */
export async function inheritGnuOptions(
  { io: { cwd }, note }: Pick<Context, 'io' | 'note'>,
  origin: Origin | undefined,
): Promise<StoredGnuOptions> {
  const { joblog, resultsDir, ...gnuOptions } = origin?.gnuOptions ?? {};
  const recall = async (flag: string, path: string | undefined): Promise<string | undefined> => {
    if (path === undefined) return undefined;
    const isSafe = isOwn(origin) && !path.includes('{') && (await findPathRisk(path, cwd)) !== 'hidden';
    note(`the old job has ${flag} ${path}, ${isSafe ? 'and so does the retry' : 'but the retry does not write there'}`);
    return isSafe ? path : undefined;
  };
  return { ...gnuOptions, joblog: await recall('--joblog', joblog), resultsDir: await recall('--results', resultsDir) };
}

/**
 * Returns the values of `--output` and `--output-dir` that a resubmission takes from the old job.
 * @throws UsageError if the user must confirm a path.
 */
export async function inheritOutputs(
  { io: { cwd }, note }: Context,
  given: Downloads,
  origin: Origin | undefined,
): Promise<Downloads> {
  const recalled: Record<string, string> = {};
  for (const [key, flag] of [
    ['output', '--output'],
    ['outputDir', '--output-dir'],
  ] as const) {
    const path = origin?.[key];
    if (path === undefined || given[key] !== undefined) continue;
    if (!isOwn(origin)) {
      note(`${flag} ${path} of the old job is not used, because it belongs to another machine or user`);
      continue;
    }
    await checkRecalledPath(flag, path, cwd);
    recalled[key] = path;
    note(`the old job has ${flag} ${path}, and so does the retry`);
  }
  if (!isOwn(origin)) return recalled;
  return { ...recalled, ...(origin.withItems && { withItems: true }), ...(origin.rawCells && { rawCells: true }) };
}

/**
 * Returns why the user must confirm a path that comes from the cluster, or undefined. Such a path must not lead to a hidden file such as
 * .bashrc, or replace a file outside the current folder.
 */
export async function findPathRisk(path: string, cwd: string): Promise<string | undefined> {
  const short = relative(cwd, resolve(cwd, path));
  if (short.split('/').some((name) => name.startsWith('.') && name !== '..')) return 'hidden';
  const isFile = (await stat(path).catch(() => undefined))?.isFile() === true;
  return isFile && isOutside(short) ? 'a file outside this folder' : undefined;
}

async function checkRecalledPath(flag: string, path: string, cwd: string): Promise<void> {
  const risk = await findPathRisk(path, cwd);
  if (risk === undefined) return;
  throw new UsageError(`the old job has ${flag} ${path}, which is ${risk}`, {
    field: flag,
    hint: `to write there, give ${flag} with this path again`,
  });
}

const advice: Readonly<Record<Source['role'], string>> = {
  script: 'the old code; give --script to use the new code',
  include: 'the old files; to use the new files, give --include, and for a script also --script',
  input: 'the old items; use das run for the new items, where --resume can keep the other results',
};

/** A workspace job has a copy of its script, but not of the modules. */
const workspaceAdvice = {
  ...advice,
  script: 'the old script, and has no copy of its modules; give --script to use the new script',
};

/** Returns a note for each source that has changed since it was read. */
export async function describeChanges(sources: readonly Source[], isWorkspaceJob: boolean): Promise<string[]> {
  const notes: string[] = [];
  const texts = isWorkspaceJob ? workspaceAdvice : advice;
  for (const source of sources)
    if (await hasChanged(source).catch(() => true))
      notes.push(`${source.path} has changed since it was submitted, but the retry uses ${texts[source.role]}`);
  return notes;
}

/** Compares the time of the last status change, because a file that replaces another one can have an old modification time. */
async function hasChanged(source: Source): Promise<boolean> {
  for (const path of await listPaths(source)) if (Math.floor((await stat(path)).ctimeMs) > source.readAt) return true;
  return false;
}

async function listPaths({ role, folder, path }: Source): Promise<(string | Buffer)[]> {
  if (role === 'input') return (await findFiles(path, folder, '--input')).files.map((file) => file.path);
  const found = role === 'script' ? findCodeFiles(path, folder) : findIncludedFiles(folder, [path]);
  return (await found).map(({ full }) => full);
}
