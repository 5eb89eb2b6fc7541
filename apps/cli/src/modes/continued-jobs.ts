/* Makes sure that a retry or `--resume` repeats no item that an earlier job has finished. */
import type { ClusterClient } from '@das/api-client';
import { type JobView, type Range, api, isJobEnded } from '@das/contracts';
import { type FoundJournal, listBegunItems, parseJournal, subtractRanges } from '@das/execution';
import { type ListedRecord, type ProofFolder, endProof } from '@das/workspace';
import { UsageError } from '../core/parse.js';
import { hasCode } from '../errors.js';

/** Returns undefined if the job was deleted. */
const findJob = (client: ClusterClient, job: string): Promise<JobView | undefined> =>
  client.call(api.getJob, { job }).catch((thrown: unknown) => {
    if (hasCode(thrown, 'JOB_NOT_FOUND')) return undefined;
    throw thrown;
  });

const advise = ({ id, state, items }: JobView): string =>
  isJobEnded(state) && (state !== 'succeeded' || items.failed > 0)
    ? `continue it with das retry ${id}`
    : `get its result with das results ${id}`;

/** A job does not know what a later one has finished. @throws UsageError if another job has continued this one. */
export async function checkRetry(client: ClusterClient, proofs: ProofFolder, job: string): Promise<void> {
  for (const note of await proofs.readNotes()) {
    const later = note.continues === job && note.job !== undefined ? await findJob(client, note.job) : undefined;
    if (later === undefined) continue;
    throw new UsageError(`job ${later.id} has continued job ${job}, so this retry would repeat its items`, {
      hint: `${advise(later)}, or add --all to run all items again`,
    });
  }
}

/** Returns the items that have a result or a final failure. */
async function listSettled(client: ClusterClient, job: string): Promise<Range[]> {
  const settled: Range[] = [];
  let after: string | undefined;
  do {
    const { parts, next } = await client.call(api.listParts, { job, after });
    settled.push(...parts.filter(({ kind, state }) => kind === 'map' && (state === 'committed' || state === 'failed')));
    after = next;
  } while (after !== undefined);
  return settled;
}

/**
 * Makes sure that no copy changes a file for an ended job any more. `id` is its workspace. Returns the records of the parts whose changes a
 * copy has made, although the job has no result for them.
 * @throws UsageError if there are such records and `isRenumbered`, because a record has only the numbers of its items.
 */
export async function settleRecords(
  client: ClusterClient,
  proofs: ProofFolder,
  earlier: { readonly job: string; readonly id: string },
  isRenumbered: boolean,
): Promise<ListedRecord[]> {
  const found = await findJob(client, earlier.job);
  if (found === undefined || !isJobEnded(found.state)) return [];
  await endProof(proofs, earlier.id);
  const all = await proofs.getRecords(earlier.id).list();
  const settled = all.length === 0 ? [] : await listSettled(client, earlier.job);
  // One commit settles a record of the job itself. The items of an inherited one can be in several parts.
  const records = all.filter(
    ({ from, to, isInherited }) => subtractRanges({ from, to: isInherited ? to : from + 1 }, settled).length > 0,
  );
  if (records.length === 0 || !isRenumbered) return records;
  throw new UsageError(
    `--resume would repeat items of job ${earlier.job} that have changed your files on another machine`,
    {
      hint: `finish that job with das retry ${earlier.job}. To run all items again, omit --resume`,
    },
  );
}

/** The finished items of an ended job that have no result in the cluster. */
export interface Heritage {
  readonly id: string;
  /** The items of the two jobs can have different numbers. */
  readonly isRenumbered: boolean;
  readonly records: readonly ListedRecord[];
}

/** Copies journals and records to the workspace `id`. Returns the items that must run in place. @throws file system errors. */
export async function inheritItems(
  proofs: ProofFolder,
  id: string,
  { isRenumbered, records, ...earlier }: Heritage,
): Promise<Range[]> {
  const folder = proofs.getJournals(id);
  await folder.create({ folder: proofs.getJournals(earlier.id), isRenumbered });
  await proofs.getRecords(id).inherit(records);
  const journals: FoundJournal[] = [];
  for (const entry of (await folder.list()).journals)
    journals.push({ ...entry, ...parseJournal(await folder.read(entry.name)) });
  return listBegunItems(journals, records);
}
