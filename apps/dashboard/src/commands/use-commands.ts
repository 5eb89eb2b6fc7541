import type { JobView } from '@das/contracts';
import { useQuery } from '@tanstack/react-query';
import { client, getErrorMessage, queries } from '../api.js';
import { getNodeTime } from '../live/connection.js';
import { submitOnce } from '../submit-once.js';
import { type Run, groupRuns, isOpen, getState } from './runs.js';

/** Number of jobs in the list of recent commands. */
const listedMax = 200;
/** Maximum number of nodes on which this page can start a command at the same time. */
export const nodesMax = 100;
const openPollMs = 1_000;
const idlePollMs = 15_000;
/**
 * The node responds to a submission when the command has ended, but at the latest after this time (ms). Many commands end sooner, so the
 * response already contains their outcome.
 */
const waitMs = 400;

/** The recent commands, newest first. */
export const useRuns = () =>
  useQuery({
    queryKey: ['commands'],
    queryFn: async () => (await client.call('GET /v1/jobs', { once: true, limit: listedMax })).jobs,
    select: groupRuns,
    refetchInterval: ({ state: { data } }) => choosePollMs(data),
  });

/** Returns the time after which the page loads the commands again (ms). */
export const choosePollMs = (jobs: readonly JobView[] = []): number =>
  jobs.some((job) => isOpen(getState(job, getNodeTime()))) ? openPollMs : idlePollMs;

/** Loads a command that is no longer in the list of recent commands. The user can still open its address. */
export const useOlderRun = (id: string, isNeeded: boolean) =>
  useQuery({
    queryKey: ['job', id],
    queryFn: () => client.call('GET /v1/jobs/{id}', { job: id }),
    select: (job) => groupRuns([job])[0],
    enabled: isNeeded,
  });

export interface Command {
  readonly text: string;
  /** The command runs once for each entry: on the named node, or on any node if the entry is undefined. */
  readonly nodes: readonly (string | undefined)[];
  /** The nodes that the user has chosen, but that are not available. */
  readonly skipped?: readonly string[];
  readonly network: boolean;
}

/** Maximum length of the name of a job. */
export const nameCharsMax = 200;

export interface Started {
  /** ID of one of the jobs. */
  readonly id: string;
  /** The nodes on which the command did not start, with the reasons. */
  readonly rejected: readonly string[];
}

/** Starts a command on its nodes. @throws RequestError if it starts on no node. */
export async function startCommand({ text, nodes, skipped = [], network }: Command): Promise<Started> {
  const outcomes = await Promise.allSettled(nodes.map((node) => startOn(node, text, network)));
  const ids = outcomes.flatMap((outcome) => (outcome.status === 'fulfilled' ? [outcome.value.id] : []));
  const [id] = ids;
  if (id === undefined) throw outcomes.find((outcome) => outcome.status === 'rejected')?.reason;
  const rejected = outcomes.flatMap((outcome, i) =>
    outcome.status === 'rejected' ? [`${nodes[i]}: ${getErrorMessage(outcome.reason)}`] : [],
  );
  await queries.invalidateQueries({ queryKey: ['commands'] });
  return { id, rejected: [...rejected, ...skipped.map((node) => `${node}: the node is not available`)] };
}

function startOn(node: string | undefined, text: string, network: boolean): Promise<JobView> {
  const body = {
    name: text.slice(0, nameCharsMax),
    code: { language: 'command', text },
    command: { once: true },
    network,
    ...(node !== undefined && { placement: { name: [node] } }),
  };
  return submitOnce(JSON.stringify(body), (headers) =>
    client.call('POST /v1/jobs', { wait: `${waitMs}ms` }, { upload: body, headers }),
  );
}

/** Stops the command on all nodes where it still runs. */
export async function stopRun({ jobs }: Run): Promise<void> {
  const open = jobs.filter((job) => ['waiting', 'running'].includes(getState(job, getNodeTime())));
  await Promise.all(open.map(({ id }) => client.call('POST /v1/jobs/{id}/cancel', { job: id })));
  await queries.invalidateQueries({ queryKey: ['commands'] });
}
