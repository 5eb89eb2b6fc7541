/* Finds out when the kept items of a job got their results. */
import { type ClusterClient, readWithFailover } from '@das/api-client';
import { type JobView, type Ranges, type SeriesJob, api, includesItem, splitPages } from '@das/contracts';
import { parseTime } from '@das/kernel';
import { type OwnJobs, findJob, hasKeptItems } from './abandoned-jobs.js';

const pageItems = 1_000;
/** The store estimates the end of a divided part. A time that is too early would take an item's own edit for a later change (ms). */
const commitErrorMs = 10_000;

/** Returns the JSON texts of the items of a job. @throws the errors of requests. */
export async function readItems(
  client: ClusterClient,
  { id: job, items }: JobView,
  range = { from: 0, to: items.total },
): Promise<string[]> {
  const texts: string[] = [];
  for (let { from } = range; from < range.to; from += pageItems) {
    const bytes = readWithFailover(client, api.getItems, { job, from, limit: Math.min(pageItems, range.to - from) });
    for await (const lines of splitPages(bytes)) texts.push(...lines);
  }
  return texts;
}

/** Returns the time of the commit (ms since 1970) for each item that has succeeded in this job itself. */
async function readCommitTimes(client: ClusterClient, job: string, unflushed: Ranges): Promise<Map<number, number>> {
  const times = new Map<number, number>();
  let after: string | undefined;
  do {
    const page = await client.call(api.listParts, { job, limit: pageItems, after });
    for (const { kind, state, from, to, attempts } of page.parts) {
      const at = attempts.find((attempt) => attempt.state === 'committed')?.endedAt;
      if (kind !== 'map' || state !== 'committed' || at === undefined) continue;
      for (let item = from; item < to; item++) if (!includesItem(unflushed, item)) times.set(item, at);
    }
    after = page.next;
  } while (after !== undefined);
  return times;
}

/** An earlier job that has run items. */
export interface EarlierRun {
  readonly view: JobView;
  readonly unflushed: Ranges;
  /** Ms since 1970. */
  readonly startedAt: number;
  readonly endedAt: number;
}

/** @throws file system errors, and the errors of requests. */
export async function readRuns(own: OwnJobs, jobs: readonly SeriesJob[]): Promise<EarlierRun[]> {
  const runs: EarlierRun[] = [];
  for (const { job, unflushed = [] } of jobs) {
    const view = await findJob(own, job);
    if (view?.workspace === undefined || view.items.committed + view.items.failed <= (view.keptItems ?? 0)) continue;
    // The local record has the time of this machine, as the files do.
    const endedAt = (await own.manifests.readLocalRecord(view.workspace))?.ending?.at ?? Infinity;
    runs.push({ view, unflushed, startedAt: parseTime(view.createdAt), endedAt });
  }
  return runs;
}

/**
 * Returns a time (ms since 1970) by which each done item of `wanted` had certainly ended. `runs` has the newest job first. The clock of
 * the database is at most `lagMs` behind this machine.
 * @throws the errors of requests.
 */
export async function readResultTimes(
  client: ClusterClient,
  runs: readonly EarlierRun[],
  wanted: readonly string[],
  lagMs: number,
): Promise<Map<string, number>> {
  const undecided = new Set(wanted);
  const found = new Map<string, number>();
  for (const { view, unflushed, endedAt } of runs) {
    if (undecided.size === 0) break;
    const times = await readCommitTimes(client, view.id, unflushed);
    for (const [item, text] of (await readItems(client, view)).entries()) {
      const at = times.get(item);
      // A job that has kept nothing starts over for all its items.
      const decides = at !== undefined || !hasKeptItems(view);
      if (decides && undecided.delete(text) && at !== undefined)
        found.set(text, Math.min(endedAt, at + lagMs + commitErrorMs));
    }
  }
  return found;
}
