import {
  type JobEvent,
  type JobView,
  api,
  isJobEnded,
  createValidationFault,
  jobEventSchema,
  toHttpRequest,
} from '@das/contracts';
import { readBody } from './body.js';
import { type Operation, type RequestAt, type RequestOptions, type Route, getRoute, joinUrl } from './client.js';
import type { ClusterClient } from './cluster-client.js';
import { NoClusterError, ProblemError } from './errors.js';
import { callAfterSilence, responseTimeoutMs, watchNode, withWatch } from './node-watch.js';
import { type ServerEvent, readServerEvents } from './sse.js';

/** Pause before a stream is opened again (ms). */
export const retryPauseMs = 300;
/** Reading fails after this number of consecutive interruptions without new data. */
export const stallsMax = 10;

type OnEvent = (event: JobEvent) => unknown;

/**
 * Calls `onEvent` once for each event of a job, until the job has ended. If a node becomes unavailable, continues on another node. Resolves
 * with the ended job. With `stderrUntil`, the events include standard error, until that signal aborts. With `output`, they include
 * the live output of a command, and with `logs` all that the code prints. If `onEvent` returns a promise, the next event waits for it.
 * @throws ProblemError, NoClusterError.
 */
export async function followJob(
  client: ClusterClient,
  id: string,
  onEvent: OnEvent,
  signal?: AbortSignal,
  {
    stderrUntil,
    ...kinds
  }: { readonly stderrUntil?: AbortSignal | undefined; readonly output?: true; readonly logs?: boolean } = {},
): Promise<JobView> {
  let last: string | undefined;
  for (;;) {
    const until = stderrUntil?.aborted === false ? stderrUntil : undefined;
    const stop = AbortSignal.any([signal, until].filter((given) => given !== undefined));
    last = await readEvents(client, { job: id, ...(until && { stderr: true }), ...kinds }, last, onEvent, stop);
    signal?.throwIfAborted();
    // The other events are still needed, even if the job has ended.
    if (until?.aborted === true) continue;
    const job = await client.call(api.getJob, { job: id }, { signal });
    if (isJobEnded(job.state)) return job;
    await client.pause(retryPauseMs);
  }
}

/** Reads the events after the ID `after` until the stream ends or is interrupted. Resolves with the ID of the last event. */
async function readEvents(
  client: ClusterClient,
  request: { readonly job: string; readonly stderr?: boolean; readonly output?: boolean; readonly logs?: boolean },
  after: string | undefined,
  onEvent: OnEvent,
  signal?: AbortSignal,
): Promise<string | undefined> {
  let last = after;
  const broken = new AbortController();
  const report = createEventReporter(client, request.job, onEvent);
  try {
    const headers: Record<string, string> = after === undefined ? {} : { 'last-event-id': after };
    const { body } = await openWatched(client, api.followEvents, request, {
      headers,
      signal: withSignal(broken, signal),
    });
    // Without keep-alives, the connection is broken even if the node responds, for example because its machine has restarted.
    const watch = () => callAfterSilence(client.clock, responseTimeoutMs, () => broken.abort());
    for await (const event of readServerEvents(withWatch(body, watch))) {
      last = event.id ?? last;
      await report(event);
    }
  } catch (thrown) {
    if (thrown instanceof NoClusterError) throw thrown;
    if (thrown instanceof ProblemError && thrown.problem.status !== 503) throw thrown;
  }
  return last;
}

/** Returns a signal that aborts with `own` or `given`. */
export const withSignal = (own: AbortController, given: AbortSignal | undefined): AbortSignal =>
  given === undefined ? own.signal : AbortSignal.any([own.signal, given]);

/** Calls `onEvent` for each past event of a job, and does not wait for new events. @throws ProblemError, NoClusterError. */
export async function readPastEvents(
  client: ClusterClient,
  id: string,
  onEvent: (event: JobEvent) => void,
  signal?: AbortSignal,
): Promise<void> {
  const body = readWithFailover(client, api.followEvents, { job: id, follow: false }, { signal });
  const report = createEventReporter(client, id, onEvent);
  for await (const event of readServerEvents(body)) report(event);
}

/** Returns the function that passes on the events of one stream. Its first invalid event becomes a note, and the others are skipped. */
function createEventReporter(client: ClusterClient, job: string, onEvent: OnEvent) {
  let hasNoted = false;
  return ({ data }: ServerEvent): unknown => {
    const parsed = jobEventSchema.safeParse(JSON.parse(data));
    if (parsed.success) return onEvent(parsed.data);
    if (hasNoted) return undefined;
    hasNoted = true;
    const what = 'this client skips events that it cannot read; update it to the version of the cluster';
    const { message } = createValidationFault(parsed.error, what);
    return onEvent({ event: 'note', job: job as JobEvent['job'], at: client.clock.now(), message });
  };
}

/**
 * Sends a request and returns the data of the response as a stream. A running job may produce no result for hours, so missing data alone is
 * no error. But if the node stops responding, the client selects the next node, `lost` aborts, and the stream fails.
 */
export async function openWatched<R extends Route>(
  client: ClusterClient,
  operation: Operation<R>,
  request: RequestAt<R>,
  { headers, signal }: RequestOptions,
): Promise<{ node: string; lost: AbortSignal; headers: Pick<Headers, 'get'>; body: AsyncGenerator<Uint8Array, void> }> {
  const lost = new AbortController();
  const response = await client.open(operation, request, { headers, signal: withSignal(lost, signal) });
  const node = client.urls.find((url) => response.url.startsWith(joinUrl(url, '/'))) ?? client.current;
  const leave = (): void => {
    client.switchNode('does not respond', node);
    lost.abort();
  };
  return {
    node,
    lost: lost.signal,
    headers: response.headers,
    body: withWatch(readBody(response), () => watchNode(client, node, leave)),
  };
}

/**
 * Yields the bytes of a response that is the same on every node. If the node becomes unavailable, reads the response of another node from
 * its beginning, and skips the bytes that were already yielded. So no line is lost or repeated.
 */
export async function* readWithFailover<R extends Route>(
  client: ClusterClient,
  operation: Operation<R>,
  request: RequestAt<R>,
  options: RequestOptions & { readonly onHeaders?: (headers: Pick<Headers, 'get'>) => void } = {},
): AsyncGenerator<Uint8Array, void> {
  let returned = 0;
  for (let stalls = 0; stalls < stallsMax;) {
    const { body, node, lost, headers } = await openWatched(client, operation, request, options);
    options.onHeaders?.(headers);
    try {
      for (let position = 0; ;) {
        const next = await body.next().catch(() => 'broken' as const);
        if (next === 'broken') break;
        if (next.done === true) return;
        const fresh = next.value.subarray(Math.max(0, returned - position));
        position += next.value.length;
        if (position <= returned) continue;
        returned = position;
        stalls = 0;
        yield fresh;
      }
    } finally {
      // If the reader stops early, the connection must be closed. An open connection would keep this process running.
      await body.return();
    }
    options.signal?.throwIfAborted();
    // A lost node says nothing about the response, so it does not count.
    if (lost.aborted) continue;
    stalls += 1;
    client.switchNode('closed the connection', node);
    await client.pause(retryPauseMs);
  }
  const { target } = toHttpRequest(getRoute(operation), request);
  throw new NoClusterError(`the response to ${target} was interrupted ${stallsMax} times at byte ${returned}`);
}
