import { type ClusterClient, followJob } from '@das/client';
import { type JobEvent, type JobView, api } from '@das/contracts';
import type { GlobalOptions } from '../client/endpoint.js';
import { withWaitNotes } from '../client/wait-notes.js';
import type { Context } from '../context.js';
import type { Opening } from '../output/opening.js';
import { createProgressView } from '../output/progress.js';
import { StallWatch } from '../output/stall-watch.js';
import { StderrGroups } from '../output/stderr-groups.js';

interface WatchOptions extends GlobalOptions {
  readonly follow?: boolean;
  readonly quiet?: boolean;
}

/**
 * Shows the progress, the notes and the standard error of a job, and resolves with the ended job. `signal` stops the watch. After
 * `interrupted`, an outage stops it too. `opening` delays the progress.
 * @throws ProblemError, NoClusterError; the reason of `signal`.
 */
export async function watchJob(
  { io, options, clock }: Context<WatchOptions>,
  client: ClusterClient,
  job: JobView,
  {
    signal,
    opening,
    ...wait
  }: { readonly signal: AbortSignal; readonly interrupted?: AbortSignal; readonly opening?: Opening },
): Promise<JobView> {
  const json = options.json === true;
  // A progress bar would overwrite the results.
  const view = createProgressView({ terminal: io.terminal && options.follow !== true, json, writeErr: io.err, clock });
  let lastNote = '';
  const show = (event: JobEvent): void => {
    if (event.event === 'note') lastNote = event.message;
    if (opening !== undefined && event.event === 'progress') opening.add('progress', () => view.showEvent(event));
    else view.showEvent(event);
  };
  // The scheduler announces some waits itself.
  const isKnown = (reason: string): boolean => !lastNote.startsWith('waiting: ') && lastNote.endsWith(reason);
  const stalls = new StallWatch(clock, () => client.call(api.getJob, { job: job.id }, { signal }), show);
  const stderr = new StderrGroups(clock, show);
  const onEvent = (event: JobEvent): void => {
    stalls.handleEvent(event);
    if (event.event === 'log') stderr.add(event);
    // The results of a pipe show its progress.
    else if (job.open === undefined || event.event !== 'progress' || json) show(event);
  };
  const note = (message: string): void => show({ event: 'note', job: job.id, at: clock.now(), message });
  const follow = async (): Promise<JobView> => {
    await client.learn(signal);
    return followJob(client, job.id, onEvent, signal, options.quiet === true ? undefined : stderr.full);
  };
  try {
    return await withWaitNotes({ client, job, note, isKnown, ...wait }, follow());
  } finally {
    opening?.close();
    stderr.flush();
    stalls.close();
    view.close();
  }
}
