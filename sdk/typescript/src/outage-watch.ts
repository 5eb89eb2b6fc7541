import { type ClusterClient, NoClusterError } from '@das/api-client';
import { type ReplyOf, api, toHttpRequest } from '@das/contracts';
import type { Cancel } from '@das/kernel';

/** A submission waits for this many seconds for a cluster that cannot store it. */
const outageSeconds = 30;
/** A submission that is still open asks for the state of the cluster at this interval (s). */
const checkSeconds = 3;

/**
 * Calls `onOutage` when the cluster has been unable to store jobs for 30 s. A time limit for the request would not do: an upload may take
 * minutes, and each node holds a request for many seconds before it blames a frozen database. Ticks do not count while this process is
 * suspended.
 */
export function watchOutage(client: ClusterClient, onOutage: (error: NoClusterError) => void): Cancel {
  const stop = new AbortController();
  let seconds = 0;
  let hasChecked = false;
  let reasons: string | undefined;
  const check = async (): Promise<void> => {
    hasChecked = true;
    reasons = await findOutage(client, stop.signal);
    if (reasons === undefined) seconds = 0;
  };
  const cancel = client.clock.callEvery(1_000, () => {
    // The request itself notices a node that does not respond.
    if (++seconds % checkSeconds === 0) check().catch(() => undefined);
    if (seconds >= outageSeconds && reasons !== undefined)
      onOutage(new NoClusterError(`the cluster has been unable to store a job for ${outageSeconds} s: ${reasons}`));
  });
  return () => {
    cancel();
    // Most submissions end before their first check, and an abort creates an error with a stack trace.
    if (hasChecked) stop.abort();
  };
}

/** A job can be stored without a leader or an executor. */
async function findOutage(client: ClusterClient, signal: AbortSignal): Promise<string | undefined> {
  const { method, target } = toHttpRequest(api.isReady.http, {});
  const response = await client.request(`${client.current}${target}`, { method, signal });
  const { reasons, annotations = [] } = JSON.parse(await response.text()) as ReplyOf<typeof api.isReady>;
  const isOut = annotations.some((one) => one.code === 'outage' && ['store', 'bus'].includes(one.component));
  return isOut ? reasons.join('; ') : undefined;
}
