import type { ClusterClient } from '@das/api-client';
import { type JobView, type Shares, api, hasNodeStatistics, isJobEnded } from '@das/contracts';
import { tryOr } from '@das/kernel';
import { sleep } from '@das/platform/basics';
import { ManifestFolder } from '@das/local-workspaces';
import { selectUnresolved } from '@das/path-rules';
import { CliClient } from '../client/cli-client.js';
import { listOwnNodes } from '../client/own-cluster.js';
import type { Context } from '../context.js';
import { type CauseNote, type LocalCauses, listCauseNotes, suggestSaving } from '../core/status/cause-lines.js';

/** A job that runs for longer than this gets its notes before its end too (ms). */
export const earlyNotesMs = 60_000;

type LateHosts = LocalCauses['lateHosts'];

/** Returns what this machine has recorded about the other machines of a job. */
export function readLocalCauses({ env }: Context['io'], { workspace }: JobView): LocalCauses {
  const read = <T>(file: 'includes' | 'hosts' | 'mounts'): T[] =>
    workspace === undefined ? [] : tryOr(() => new ManifestFolder(env).getGrants(workspace).read<T>(file).values, []);
  return {
    includes: selectUnresolved(read('includes')),
    home: new ManifestFolder(env).home,
    lateHosts: read<LateHosts[number]>('hosts'),
    mountNotes: new Map(read<[string, string]>('mounts')),
  };
}

/** Returns the notes for `das job`. */
export function listAllCauses(io: Context['io'], job: JobView): string[] {
  const local = readLocalCauses(io, job);
  return [...listCauseNotes(job, local, false).map(({ text }) => text), ...suggestSaving(local.includes)];
}

/** Returns the nodes that a person knows as "this machine". Never rejects, because only texts depend on them. */
export const listNodesHere = async ({ io, options }: Context, client: ClusterClient): Promise<string[]> =>
  client instanceof CliClient ? listOwnNodes(client.endpoint, options, io).catch(() => []) : [];

/** Returns whether a job was submitted from the machine of these nodes. */
export const hasOwnSubmitter = (shares: Shares | undefined, ownNodes: readonly string[]): boolean =>
  shares?.machines.some(({ name, isSubmitter }) => isSubmitter === true && ownNodes.includes(name)) === true;

const printNote = ({ warn, note, routine }: Context, { level, text, annotations }: CauseNote): void =>
  ({ warning: warn, advice: note, idle: routine.note })[level](text, annotations);

/** Prints the closing notes of a job. Keeps the reasons for late hosts for `das job`. */
export function printCauses(context: Context, job: JobView, lateHosts: LateHosts = []): void {
  const { workspace } = job;
  const local = readLocalCauses(context.io, job);
  if (workspace !== undefined && lateHosts.length > 0)
    tryOr(() => new ManifestFolder(context.io.env).getGrants(workspace).append('hosts', lateHosts), undefined);
  for (const one of listCauseNotes(job, { ...local, lateHosts: [...local.lateHosts, ...lateHosts] }, true))
    printNote(context, one);
}

/** Returns a function that prints each note once, and only if it needs the person. */
export function createAdviser(context: Context): (job: JobView) => void {
  const shown = new Set<string>();
  return (job) => {
    for (const one of listCauseNotes(job, readLocalCauses(context.io, job), true)) {
      if (one.level !== 'idle' && one.isReported !== true && !shown.has(one.key)) printNote(context, one);
      shown.add(one.key);
    }
  };
}

/** A job with many parts takes longer to read. So the pause is at least this multiple of a request's time, up to `earlyNotesMs`. */
const pauseFactor = 20;

/** Reads a job with node statistics every `everyMs`, until it ends or the signal aborts. Never rejects: other requests report an outage. */
export async function pollNodeStatistics(
  client: ClusterClient,
  job: Pick<JobView, 'workspace' | 'hosts'> & { readonly id: string },
  { everyMs, signal }: { readonly everyMs: number; readonly signal: AbortSignal },
  onJob: (job: JobView) => void | Promise<void>,
): Promise<void> {
  const { clock } = client;
  if (!hasNodeStatistics({ ...job, options: job })) return;
  for (let pauseMs = everyMs; ;) {
    await sleep(clock, pauseMs, signal);
    if (signal.aborted) return;
    const began = clock.monotonic();
    const view = await client.call(api.getJob, { job: job.id }, { signal }).catch(() => undefined);
    if (signal.aborted || (view !== undefined && isJobEnded(view.state))) return;
    if (view !== undefined) await onJob(view);
    pauseMs = Math.max(everyMs, Math.min(earlyNotesMs, pauseFactor * (clock.monotonic() - began)));
  }
}
