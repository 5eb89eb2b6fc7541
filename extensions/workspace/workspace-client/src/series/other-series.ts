/* Besides its own series, a job is listed under the text of its command, and a resubmission in the series of its new command (ADR 26). */
import { createHash } from 'node:crypto';
import {
  type LocalJobRecord,
  type WorkspaceManifest,
  type SeriesPosition,
  type ManifestFolder,
  toWorkspaceId,
  describeSeries,
  describeText,
} from '@das/local-workspaces';
import type { FoundMember, SeriesMembers } from './members.js';

/** A job that the cluster has accepted. */
export interface RecordedJob {
  readonly workspace: string;
  readonly localRecord: LocalJobRecord & { readonly job: string };
}

/** The earlier jobs are read on demand, newest first. */
export interface OtherSeries {
  readonly places: NonNullable<SeriesPosition['others']>;
  readonly withSameText: AsyncIterator<RecordedJob, void>;
  readonly ofNewCommand: AsyncIterable<RecordedJob>;
}

export const toSeriesKey = (description: string): string => createHash('sha256').update(description).digest('hex');

/** @throws file system errors. */
export async function joinOtherSeries(
  manifests: ManifestFolder,
  manifest: WorkspaceManifest,
  own: SeriesPosition,
): Promise<OtherSeries> {
  const places: OtherSeries['places'][number][] = [];
  const join = async (key: string, isWanted: boolean): Promise<AsyncGenerator<RecordedJob, void>> => {
    if (!isWanted) return readJobs(manifests, key, []);
    const { number, earlier } = await manifests.getSeries(key).add(toWorkspaceId(manifest.key));
    places.push({ key, number });
    return readJobs(manifests, key, earlier);
  };
  const newKey = toSeriesKey(describeSeries(manifest, own.log));
  const withSameText = await join(toSeriesKey(describeText(manifest)), manifest.code.command !== undefined);
  const ofNewCommand = await join(newKey, newKey !== own.key);
  return { places, withSameText, ofNewCommand };
}

/** Waits for no submission, because two jobs can have opposite orders in two series. */
async function* readJobs(
  manifests: ManifestFolder,
  key: string,
  numbers: readonly number[],
): AsyncGenerator<RecordedJob, void> {
  for (const number of numbers) {
    const entry = await manifests.getSeries(key).read(number);
    if (entry === undefined || !('workspace' in entry)) continue;
    const localRecord = await manifests.readLocalRecord(entry.workspace);
    if (localRecord?.job !== undefined)
      yield { workspace: entry.workspace, localRecord: { ...localRecord, job: localRecord.job } };
  }
}

/** Returns the time at which a job has ended (ms since 1970), which is infinite for an open one. */
const getEnd = ({ localRecord, isOpen }: FoundMember): number => (isOpen ? Infinity : (localRecord?.ending?.at ?? 0));

/**
 * Adds the jobs of the new command that have ended after the resubmitted one, or are open. Two series have no common order, so the ends of
 * their jobs decide. @throws file system errors, and the errors of requests.
 */
export async function addLaterJobs(
  memory: readonly FoundMember[],
  resubmitted: string,
  others: AsyncIterable<RecordedJob>,
  members: Pick<SeriesMembers, 'read'>,
): Promise<FoundMember[]> {
  const all = [...memory];
  const since = memory.find(({ workspace }) => workspace === resubmitted)?.localRecord?.ending?.at ?? Infinity;
  for await (const { workspace, localRecord } of others) {
    if ((localRecord.ending?.at ?? Infinity) <= since || all.some(({ job }) => job === localRecord.job)) continue;
    const later = await members.read(workspace);
    if (later === undefined || getEnd(later) <= since) continue;
    const position = all.findIndex((member) => getEnd(member) < getEnd(later));
    all.splice(position, 0, later);
  }
  return all;
}
