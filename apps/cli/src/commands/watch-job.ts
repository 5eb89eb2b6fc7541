import { type ClusterClient, followJob } from '@das/api-client';
import { type JobEvent, type JobView, api, hasAnnotation } from '@das/contracts';
import { sleep } from '@das/platform/basics';
import { CliClient } from '../client/cli-client.js';
import { type Reason, withWaitNotes } from '../client/wait-notes.js';
import type { Context } from '../context.js';
import { listShares } from '../core/status/share-lines.js';
import {
  createAdviser,
  earlyNotesMs,
  hasOwnSubmitter,
  listNodesHere,
  pollNodeStatistics,
} from '../output/node-statistics.js';
import type { CommandResults } from '../output/items/command-results.js';
import type { DeferredHeader } from '../output/opening.js';
import { StallWatch } from '../output/stall-watch.js';
import { createNoteFilter } from '../output/standing-notes.js';
import { StderrGroups } from '../output/stderr-groups.js';

interface Watch {
  /** Stops the watch. */
  readonly signal: AbortSignal;
  /** After it has aborted, an outage stops the watch too. */
  readonly interrupted?: AbortSignal;
  readonly bar?: boolean | undefined;
  /** Earlier notes describe a state that has passed (ms since 1970). Those about repeated items are still shown. */
  readonly notesFrom?: number;
  /** Delays the progress. */
  readonly opening?: DeferredHeader;
  /** The caller prints the output of a command meanwhile. */
  readonly results?: Pick<CommandResults, 'printsErrors'> | undefined;
}

/** Time after which a client of a home asks for the nodes of other machines (ms). */
const learnAfterMs = 250;

/** A home names its own nodes. So a short job there ends without this request. */
async function learnNodes(client: ClusterClient, signal: AbortSignal): Promise<void> {
  if (!(client instanceof CliClient) || client.endpoint.home === undefined) return client.learn(signal);
  void sleep(client.clock, learnAfterMs, signal).then(() => (signal.aborted ? undefined : client.learn(signal)));
}

/**
 * Shows the progress, the notes and the standard error of a job, and resolves with the ended job.
 * @throws ProblemError, NoClusterError; the reason of `signal`.
 */
export async function watchJob(
  context: Context,
  client: ClusterClient,
  job: JobView,
  { signal, opening, results, bar, notesFrom = 0, ...wait }: Watch,
): Promise<JobView> {
  const { clock, openProgress, jobErrors } = context;
  const ownNodes = await listNodesHere(context, client);
  const view = openProgress({
    formatShares: (shares) => listShares({ ...job, nodeStatistics: shares }, hasOwnSubmitter(shares, ownNodes)),
    clock,
    bar,
    output: job.open === undefined ? results && 'command' : 'pipe',
  });
  let lastNote = '';
  const isShown = createNoteFilter(context, job.folder);
  const show = (event: JobEvent): void => {
    const isOld = event.event === 'note' && event.at < notesFrom && event.namesRepeats !== true;
    if (isOld || !isShown(event)) return;
    if (event.event === 'note') lastNote = event.message;
    if (opening !== undefined && event.event === 'progress') opening.add('progress', () => view.showEvent(event));
    else view.showEvent(event);
  };
  // The scheduler announces some waits itself, and a host whose start takes long gets its own note.
  const isKnown = (reason: Reason): boolean => hasAnnotation(reason, 'awaitsHosts') || lastNote.endsWith(reason.text);
  const stalls = new StallWatch(clock, () => client.call(api.getJob, { job: job.id }, { signal }), show, ownNodes);
  const stderr = new StderrGroups(clock, show);
  const onEvent = (event: JobEvent): void => {
    stalls.handleEvent(event);
    if (event.event !== 'log') show(event);
    else if (event.inResults !== true || results?.printsErrors !== true) stderr.add(event);
  };
  const note = (message: string): void => {
    show({ event: 'note', job: job.id, at: clock.now(), message });
    // A wait that begins again gets a new note.
    lastNote = '';
  };
  const over = new AbortController();
  const polling = { everyMs: earlyNotesMs, signal: AbortSignal.any([signal, over.signal]) };
  void pollNodeStatistics(client, job, polling, createAdviser(context));
  const follow = async (): Promise<JobView> => {
    await learnNodes(client, AbortSignal.any([signal, over.signal]));
    return followJob(client, job.id, onEvent, signal, {
      stderrUntil: jobErrors === 'hidden' ? undefined : stderr.full,
    });
  };
  try {
    return await withWaitNotes(
      { client, job, note, isKnown, hasAdvanced: () => stalls.takeAdvance(), ...wait },
      follow(),
    );
  } finally {
    over.abort();
    opening?.close();
    stderr.flush();
    stalls.close();
    view.close();
  }
}
