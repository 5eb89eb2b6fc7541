/* Makes sure that a retry or `--resume` repeats no item that an earlier job has finished. */
import { type ClusterClient, ProblemError } from '@das/client';
import { type JobView, type Range, api, isJobEnded } from '@das/contracts';
import { type FoundJournal, listBegunItems, parseJournal } from '@das/execution';
import { type ProofFolder, endProof } from '@das/workspace';
import { UsageError } from '../core/parse.js';

/** Returns undefined if the job was deleted. */
const findJob = (client: ClusterClient, job: string): Promise<JobView | undefined> =>
  client.call(api.getJob, { job }).catch((thrown: unknown) => {
    if (thrown instanceof ProblemError && thrown.problem.code === 'JOB_NOT_FOUND') return undefined;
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

/**
 * The record of a copy has only the numbers of its items, and `--resume` can change them.
 * @throws UsageError if a copy has changed files, and the earlier job has no result for these items.
 */
export async function checkResume(
  client: ClusterClient,
  proofs: ProofFolder,
  { job, id }: { readonly job: string; readonly id: string },
): Promise<void> {
  const records = await proofs.getRecords(id).list();
  for (let [after, isDone] = [undefined as string | undefined, records.length === 0]; !isDone;) {
    const { parts, next } = await client.call(api.listParts, { job, after });
    const open = parts.filter(({ state }) => state !== 'committed' && state !== 'failed');
    if (open.some(({ from, to }) => records.some((record) => record.from < to && from < record.to)))
      throw new UsageError(
        `--resume would repeat items of job ${job} that have changed your files on another machine`,
        {
          hint: `finish that job with das retry ${job}. To run all items again, omit --resume`,
        },
      );
    [after, isDone] = [next, next === undefined];
  }
}

/**
 * Copies the journals and the records of an ended job to the workspace `id`. Returns the items that must run in place.
 * `isRenumbered`: the items of the two jobs can have different numbers. @throws file system errors.
 */
export async function inheritItems(
  proofs: ProofFolder,
  id: string,
  earlier: string,
  isRenumbered: boolean,
): Promise<Range[]> {
  const [folder, records] = [proofs.getJournals(id), proofs.getRecords(id)];
  await folder.create({ folder: proofs.getJournals(earlier), isRenumbered });
  await endProof(proofs, earlier);
  if (!isRenumbered) await records.inherit(proofs.getRecords(earlier));
  const journals: FoundJournal[] = [];
  for (const entry of (await folder.list()).journals)
    journals.push({ ...entry, ...parseJournal(await folder.read(entry.name)) });
  return listBegunItems(journals, await records.list());
}
