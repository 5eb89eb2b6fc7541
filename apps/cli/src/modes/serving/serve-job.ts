import { ProblemError } from '@das/client';
import { type FilePoll, api, workspaceKeyHeader, filePollReplySchema } from '@das/contracts';
import { sleep } from '@das/platform/basics';
import { Answers } from './answers.js';
import { PollLoop } from './poll-loop.js';
import type { ServedJob } from './served-job.js';
import { takeServiceLock } from './service-lock.js';

/** Interval at which a process tries to get the lock of another service (ms). */
const lockRetryMs = 250;
/** After these errors, no node needs the files of the job. */
const needlessCodes = ['JOB_ENDED', 'JOB_NOT_FOUND', 'SCOPE_MISSING'];

/**
 * Answers the requests of the nodes that run a job on a copy (ADR 83), until the job ends or `signal` aborts. Outlasts every outage. Waits up
 * to `lockWaitMs` while another process serves the job.
 * @throws ProblemError if the cluster refuses the service, for example because its token has expired; the error of the lock.
 */
export async function serveJob(served: ServedJob, signal: AbortSignal, lockWaitMs = Infinity): Promise<void> {
  const { client, job, proof } = served;
  const unlock = await waitForLock(served, signal, lockWaitMs);
  if (unlock === undefined) return;
  const answers = new Answers(served);
  const headers = { [workspaceKeyHeader]: proof.key };
  const poll = async (upload: FilePoll, signal: AbortSignal) =>
    filePollReplySchema.parse(await client.call(api.pollFileRequests, { job }, { upload, headers, signal })).requests;
  try {
    await new PollLoop({ clock: client.clock, poll, answer: (request) => answers.answer(request), isFinal }).run(
      signal,
    );
  } catch (thrown) {
    if (!(thrown instanceof ProblemError && needlessCodes.includes(thrown.problem.code))) throw thrown;
  } finally {
    await answers.close().finally(unlock);
  }
}

const isFinal = (error: unknown): boolean =>
  error instanceof ProblemError && error.status < 500 && error.problem.code !== 'BODY_TIMEOUT';

async function waitForLock({ client: { clock }, proof }: ServedJob, signal: AbortSignal, waitMs: number) {
  const deadline = clock.monotonic() + waitMs;
  while (!signal.aborted) {
    const unlock = await takeServiceLock(proof.key);
    if (unlock !== undefined || clock.monotonic() >= deadline) return unlock;
    await sleep(clock, lockRetryMs, signal);
  }
  return undefined;
}
