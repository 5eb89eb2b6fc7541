import { type Failure, api } from '@das/contracts';
import type { ClusterClient } from './cluster-client.js';
import { NoClusterError } from './errors.js';
import { openWatched, retryPauseMs, stallsMax, withSignal } from './job-follower.js';
import { callAfterSilence, responseTimeoutMs, withWatch } from './node-watch.js';
import { parseResult } from './parse-result.js';
import { splitLines } from './sse.js';

/** The result or the failure of one item. */
export type CompletedItem = { readonly item: number } & ({ readonly value: unknown } | { readonly error: Failure });
type End = { readonly end: { readonly state: 'succeeded' | 'failed' | 'cancelled'; readonly error?: Failure } };

/**
 * Yields each item of a job once, in the order of completion, and then the end of the job. If a node becomes unavailable, continues on
 * another node. That node repeats everything after the last cursor, so items are held back until their cursor has arrived.
 * @throws ProblemError, NoClusterError; the reason of `signal`.
 */
export async function* followCompleted(
  client: ClusterClient,
  job: string,
  signal?: AbortSignal,
): AsyncGenerator<CompletedItem | End, void> {
  for await (const lines of followCompletedLines(client, job, signal))
    for (const line of lines) yield parseResult(line) as CompletedItem | End;
}

/** Like {@link followCompleted}, but yields batches of unparsed lines, in which numbers keep all digits. `isOrdered`: in input order. */
export async function* followCompletedLines(
  client: ClusterClient,
  job: string,
  signal?: AbortSignal,
  isOrdered = false,
): AsyncGenerator<string[], void> {
  let after: string | undefined;
  for (let stalls = 1; stalls <= stallsMax; stalls++) {
    const broken = new AbortController();
    const request = { job, ...(isOrdered ? { partial: true } : { unordered: true }), after };
    const { body, node } = await openWatched(client, api.followResults, request, {
      signal: withSignal(broken, signal),
    });
    // Without keep-alives, the connection is broken even if the node responds.
    const watch = () => callAfterSilence(client.clock, responseTimeoutMs, () => broken.abort());
    const batch: string[] = [];
    for await (const line of readUntilBroken(withWatch(body, watch))) {
      if (line.startsWith('{"end":')) {
        yield [...batch, line];
        return;
      }
      const cursor = /^\{"cursor":"(.*)"\}$/.exec(line)?.[1];
      if (cursor === undefined) batch.push(line);
      else {
        after = cursor;
        stalls = 0;
      }
      if (cursor !== undefined && batch.length > 0) yield batch.splice(0);
    }
    signal?.throwIfAborted();
    client.switchNode('closed the connection', node);
    await client.pause(retryPauseMs);
  }
  throw new NoClusterError(`the results of job ${job} were interrupted ${stallsMax} times in a row`);
}

async function* readUntilBroken(body: AsyncIterable<Uint8Array>): AsyncGenerator<string, void> {
  try {
    yield* splitLines(body);
  } catch {
    // The connection broke. The caller notices that the end is missing.
  }
}
