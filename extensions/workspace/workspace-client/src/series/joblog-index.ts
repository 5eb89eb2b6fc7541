/* What a series remembers of its job log (ADR 26). */
import { succeeds } from '@das/kernel';
import {
  type LocalJobRecord,
  type LogStamp,
  type SeriesPosition,
  type ManifestFolder,
  isOwnLog,
} from '@das/local-workspaces';
import { type LogChanges, untimedRun } from '@das/gnu-options';
import { type JoblogStart, readLogStamp } from './log-stamp.js';
import type { FoundMember, MemberContext } from './members.js';

export type KnownLog = JoblogStart & LogChanges;

/** Compares a job log with the index that its series has stored. @throws file system errors. */
export async function compareJoblogWithIndex(
  manifests: ManifestFolder,
  { key }: SeriesPosition,
  joblog: JoblogStart | undefined,
): Promise<KnownLog | undefined> {
  return joblog && { ...joblog, ...joblog.useIndex(await manifests.getSeries(key).readLogIndex()) };
}

/** Flushes the log of a job that has ended, stores its index, and describes it. */
export async function endLog(
  manifests: ManifestFolder,
  { series }: LocalJobRecord,
  joblog: JoblogStart | undefined,
): Promise<LogStamp | undefined> {
  if (series?.log === undefined) return undefined;
  const stamp = await readLogStamp(series.log);
  if (stamp === undefined || joblog === undefined) return stamp;
  const { index, lacksLines } = joblog.describeEnd();
  // Without its index, the job counts as one whose client was killed.
  return (await succeeds(manifests.getSeries(series.key).writeLogIndex(index))) ? { ...stamp, lacksLines } : undefined;
}

/** Returns whether the series knows all changes of a log. Otherwise another program has written it, and only its numbers count. */
export function countsByValue(
  { stamp, removed, hasNewLines }: Pick<KnownLog, 'stamp' | keyof LogChanges>,
  memory: readonly FoundMember[],
): boolean {
  if (memory.length === 0 || removed.includes('')) return false;
  if (!hasNewLines || stamp === undefined) return true;
  // A client that was killed has left lines, but no index.
  return removed.length === 0 ? isOwnLog(stamp, memory) : memory[0]!.log === undefined;
}

/** Uploads the runs whose lines the person has removed, and returns their object. @throws the errors of requests. */
export async function sendRemovedRuns(
  context: MemberContext,
  { removed, keepsFailed }: KnownLog,
): Promise<string | undefined> {
  if (keepsFailed && removed.includes(untimedRun))
    context.note(
      'a removed line of the joblog belongs to an item without an exit code; only --resume-failed runs it again',
    );
  return removed.length === 0 ? undefined : context.upload(Buffer.from(`${removed.join('\n')}\n`));
}

/** Returns how many of the newest jobs can have items without a line. Each job that continues a log adds the lines of the earlier ones. */
export function countLostJobs(members: readonly FoundMember[], stamp: LogStamp | undefined): number {
  for (const [at, { log, localRecord }] of members.entries()) {
    const hasWrittenAll = log !== undefined && log.lacksLines !== true;
    // The journals of an incomplete job can have further results.
    if (hasWrittenAll && localRecord?.ending?.isComplete === true && log.bytes <= (stamp?.bytes ?? 0)) return at;
    if (hasWrittenAll || localRecord?.series?.continuesLog !== true) return at + 1;
  }
  return members.length;
}
