import { ClusterClient } from '@das/api-client';
import { readHomeCa } from '@das/cluster-home';
import { api, effectsSilenceMs } from '@das/contracts';
import type { Clock } from '@das/kernel';
import { sleep } from '@das/platform/basics';
import type { NodeHandle } from './node-process.js';

/** A report is lost while the cluster has no leader, so it is repeated after this time (ms). */
const repeatMs = 500;

interface Reporter {
  readonly home: string;
  readonly token: string;
  readonly clock: Clock;
  /** Returns the URLs of the nodes of this machine that run. */
  readonly listUrls: () => string[];
  readonly stopped: AbortSignal;
}

/**
 * Tells the leader that the process of a node has ended, until the node runs again. Its work with effects then need not wait for 30 s of
 * silence. Never rejects, because that wait replaces a lost report.
 */
export async function reportDeath(reporter: Reporter, node: NodeHandle, epoch: string): Promise<void> {
  const { home, token, clock, listUrls, stopped } = reporter;
  const endMs = clock.monotonic() + effectsSilenceMs;
  const send = async (urls: string[]): Promise<unknown> => {
    const client = new ClusterClient({ urls, token, ca: await readHomeCa(home) }, clock);
    const signal = AbortSignal.any([stopped, AbortSignal.timeout(4 * repeatMs)]);
    return client.call(api.reportHost, { node: node.name, state: 'died', epoch }, { signal });
  };
  const isBack = (): boolean => (node.report?.epoch ?? epoch) !== epoch;
  while (!stopped.aborted && !isBack() && clock.monotonic() < endMs) {
    const urls = listUrls();
    if (urls.length > 0) await send(urls).catch(() => undefined);
    await sleep(clock, repeatMs, stopped);
  }
}
