/* Finds the files because of which the items of an ended job have failed without a run (ADR 26). */
import { type ClusterClient, readWithFailover } from '@das/api-client';
import { type JobView, type SeriesJob, api, inDoubtFailure, splitPages, toItemRanges } from '@das/contracts';
import { type ManifestFolder, type WorkspaceManifest, NamedFiles, readInputStamp } from '@das/local-workspaces';
import { findJob } from './abandoned-jobs.js';
import { readItems } from './result-times.js';

/** Number of items whose files one message names. `das retry --in-doubt` runs no others. */
const inDoubtItemsMax = 200;

export interface InDoubtContext {
  readonly client: ClusterClient;
  readonly manifests: ManifestFolder;
  readonly manifest: WorkspaceManifest;
  /** The earlier jobs of the series, newest first. */
  readonly earlier: readonly SeriesJob[];
}

/** An item in doubt, with the absolute paths of its files that are no longer as before its start. */
export interface InDoubtItem {
  /** From 0. */
  readonly number: number;
  readonly item: unknown;
  readonly changed: readonly string[];
  readonly missing: readonly string[];
}

/** The files that one item had before one of its starts. A file without a stamp may change. */
type RecordedFiles = ReadonlyArray<readonly [item: number, path: string, stamp?: string]>;

/** A second run without its input could empty the only copy of a result, as `gzip -c {} >{}.gz && rm {}` would. */
export const mayRepeat = ({ changed, missing }: InDoubtItem): boolean => changed.length > 0 && missing.length === 0;

/** Returns the first items that have failed as in doubt, and the number of all. @throws file system errors, and the errors of requests. */
export async function readInDoubtItems(
  context: InDoubtContext,
  job: JobView,
): Promise<{ doubts: InDoubtItem[]; total: number }> {
  const { client, manifest } = context;
  const { groups } = await client.call(api.listFailures, { job: job.id });
  const group = groups.find(({ code }) => code === inDoubtFailure.code);
  if (group === undefined) return { doubts: [], total: 0 };
  const files = new NamedFiles(manifest, job.inputFiles === true);
  const records = await readRecords(context, job);
  const doubts: InDoubtItem[] = [];
  for await (const lines of splitPages(readWithFailover(client, api.listFailures, { job: job.id, group: group.id })))
    for (const line of lines.slice(0, inDoubtItemsMax - doubts.length)) {
      const { item: number } = JSON.parse(line) as { item: number };
      const [text = ''] = await readItems(client, job, { from: number, to: number + 1 });
      const recorded = selectRecords(records, files.listPossibleInputs(files.parse(text), number));
      doubts.push({ number, item: files.parse(text), ...compareFiles(recorded) });
    }
  return { doubts, total: group.items };
}

/**
 * For `das retry --in-doubt`: lets the items run that the resubmitted job or a newer one has reported, unless one of their files is missing.
 * @throws file system errors, and the errors of requests.
 */
export async function acceptInDoubtItems(context: InDoubtContext, resubmitted: string): Promise<SeriesJob[]> {
  const jobs = [...context.earlier];
  const last = jobs.findIndex(({ job }) => job === resubmitted);
  for (const [at, entry] of jobs.slice(0, last + 1).entries()) {
    const view = await findJob(context, entry.job);
    if (view === undefined || view.items.failed === 0) continue;
    const { doubts } = await readInDoubtItems(context, view);
    jobs[at] = { ...entry, acceptedDoubts: toItemRanges(doubts.filter(mayRepeat).map(({ number }) => number)) };
  }
  return jobs;
}

async function readRecords(context: InDoubtContext, job: JobView): Promise<RecordedFiles[]> {
  const records: RecordedFiles[] = [];
  for (const id of new Set([job.id, ...context.earlier.map((one) => one.job)])) {
    const workspace = (await findJob(context, id))?.workspace;
    const intents = workspace === undefined ? [] : await context.manifests.getIntents(workspace).readAll();
    for (const { inputs } of intents) records.push(...Map.groupBy(inputs, ([item]) => item).values());
  }
  return records;
}

/**
 * The number of an item differs from job to job, so its paths identify it. Its record also has the files that a pattern or a folder no longer
 * shows. Items can share a path, as in `::: ref.fa ::: *.fq`, so only the records with the most common paths count.
 */
function selectRecords(records: readonly RecordedFiles[], paths: readonly string[]): RecordedFiles {
  const counts = records.map((files) => files.filter(([, path]) => paths.includes(path)).length);
  const most = counts.reduce((one, other) => Math.max(one, other), 1);
  return records.filter((_, at) => counts[at] === most).flat();
}

function compareFiles(files: RecordedFiles): Pick<InDoubtItem, 'changed' | 'missing'> {
  const changed = new Set<string>();
  const missing = new Set<string>();
  for (const [, path, stamp] of files) {
    const now = readInputStamp(path);
    if (now === undefined) missing.add(path);
    else if (now !== (stamp ?? now)) changed.add(path);
  }
  return { changed: [...changed], missing: [...missing] };
}
