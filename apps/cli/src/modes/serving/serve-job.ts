import { api, filePollReplySchema, workspaceKeyHeader } from '@das/contracts';
import { sleep } from '@das/platform/basics';
import { NodeStreams } from './node-streams.js';
import { type ServedJob, isFinalError, retryMs, takeServiceLock } from './served-job.js';

/** Interval at which a process tries to get the lock of another service (ms). */
const lockRetryMs = 250;
/** After these errors, no node needs the files of the job. */
const needlessCodes = ['JOB_ENDED', 'JOB_NOT_FOUND', 'SCOPE_MISSING'];

/**
 * Answers the requests of the nodes that run a job remotely (ADR 27), until the job ends or `signal` aborts. Outlasts every outage. Waits
 * while another process serves the job.
 * @throws ProblemError if the cluster refuses the service, for example because its token has expired; the error of the lock.
 */
export async function serveJob(served: ServedJob, signal: AbortSignal): Promise<void> {
  const unlock = await waitForLock(served, signal);
  if (unlock === undefined) return;
  const streams = new NodeStreams(served);
  try {
    while (!signal.aborted) await poll(served, streams, signal);
  } catch (thrown) {
    if (!(isFinalError(thrown) && needlessCodes.includes(thrown.problem.code))) throw thrown;
  } finally {
    await streams.close().finally(unlock);
  }
}

/** Waits for nodes that want a stream, and opens it. @throws ProblemError if the cluster refuses the poll. */
async function poll(
  { client, job, manifest, isTrusted }: ServedJob,
  streams: NodeStreams,
  signal: AbortSignal,
): Promise<void> {
  const body = isTrusted ? { publicKey: streams.publicKey } : ({ refusal: { kind: 'untrusted' } } as const);
  const options = { headers: { [workspaceKeyHeader]: manifest.key }, signal };
  try {
    const { offers } = filePollReplySchema.parse(await client.call(api.pollFileStreams, { job, ...body }, options));
    if (isTrusted) for (const offer of offers) void streams.open(offer);
  } catch (error) {
    if (!signal.aborted && isFinalError(error)) throw error;
    await sleep(client.clock, retryMs, signal);
  }
}

async function waitForLock({ client: { clock }, manifest }: ServedJob, signal: AbortSignal) {
  while (!signal.aborted) {
    const unlock = await takeServiceLock(manifest.key);
    if (unlock !== undefined) return unlock;
    await sleep(clock, lockRetryMs, signal);
  }
  return undefined;
}
