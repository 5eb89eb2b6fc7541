import {
  type ClusterClient,
  type Refusal,
  type SubmissionSender,
  NoClusterError,
  ProblemError,
  describeError,
  explainCertificateError,
  submitUnderKey,
  watchNode,
  callAfterSilence,
} from '@das/api-client';
import { type JobView, api } from '@das/contracts';
import type { Cancel } from '@das/kernel';
import { createClusterSilentError, createUnansweredError, mayBeRunningHint } from '../errors.js';
import { type SubmissionParts, RepeatableParts } from './multipart.js';
import { type Submission, sendSubmission } from './send-submission.js';

/** Maximum time until a node responds to a submission (ms). A node waits up to 75 s for an unavailable store. */
const responseTimeoutMs = 120_000;

/** Maximum number of tries without a response. If the submission fails on several nodes, it is probably the cause itself. */
const triesMax = 3;
/** Maximum time for which a submission is repeated after a temporary refusal (ms). A failover of the database takes up to 35 s. */
const repeatMs = 60_000;

/** The node did not respond to a submission, so the outcome is unknown. */
class Unanswered extends Error {
  constructor(
    readonly reason: NoClusterError,
    /** True after a timeout: the connection is open, but the node does not respond. False if the connection was lost. */
    readonly silent: boolean,
  ) {
    super(reason.message);
  }
}

/**
 * Submits a job under an idempotency key, so that a retry does not create a second job. Repeats the submission after a lost connection,
 * and while the cluster is unavailable. After a timeout, repeats it only if there is another node. Piped input is sent again only if it was
 * read completely and is small enough to be kept.
 * @param id the multipart boundary, and the default of the key. It must be random, and must not occur in the submission.
 * @throws ProblemError; NoClusterError. If the complete submission was sent, the hint of this error says that the job may be running.
 */
export function submitJob(
  client: ClusterClient,
  parts: SubmissionParts,
  id: string,
  submission: Submission,
): Promise<JobView> {
  return submitUnderKey(client, parts.key ?? id, new Sender(client, new RepeatableParts(parts), id, submission));
}

/** The tries of one submission. */
class Sender implements SubmissionSender {
  /** The node of the last try. */
  #node = '';
  #isSent = false;
  #unanswered = 0;
  /** The error of the last try without a response. */
  #lost: NoClusterError | undefined;
  /** Time of the first temporary refusal. */
  #refusedAt: number | undefined;

  constructor(
    private readonly client: ClusterClient,
    private readonly input: RepeatableParts,
    private readonly boundary: string,
    private readonly submission: Submission,
  ) {}

  async send(headers: Readonly<Record<string, string>>): Promise<JobView> {
    const { parts } = this.input;
    for (;;) {
      try {
        return await this.#sendOnce({ ...parts, headers: { ...parts.headers, ...headers } });
      } catch (thrown) {
        this.submission.signal.throwIfAborted();
        this.#selectNextNode(thrown);
      }
    }
  }

  /** @throws Unanswered, ProblemError, NoClusterError. */
  async #sendOnce(parts: SubmissionParts): Promise<JobView> {
    const { client, submission } = this;
    // This request selects a node that responds. The submission then goes to that node.
    if (this.#node !== '' || !client.isOnlyNodeLive) await client.open(api.isLive, {}, { signal: submission.signal });
    this.#node = client.current;
    const late = new AbortController();
    const signal = AbortSignal.any([submission.signal, late.signal]);
    let cancelTimeout: Cancel | undefined;
    const onSent = (): void => {
      submission.onSent();
      this.#isSent = true;
      const reason = `no response for ${responseTimeoutMs / 1000} s`;
      cancelTimeout = callAfterSilence(client.clock, responseTimeoutMs, () => late.abort(reason));
    };
    // The node may only be busy. So it is left early only if another try can follow.
    const unwatch = watchNode(client, this.#node, (hasOther) => {
      if (hasOther && this.input.canRepeat && this.#unanswered + 1 < triesMax) late.abort('another node responds');
    });
    try {
      return await sendSubmission(client, parts, this.boundary, { signal, onSent });
    } catch (thrown) {
      if (late.signal.aborted)
        throw new Unanswered(createUnansweredError(this.#node, String(late.signal.reason)), true);
      throw isNetwork(thrown) ? toUnanswered(this.#node, thrown, cancelTimeout !== undefined) : thrown;
    } finally {
      cancelTimeout?.();
      unwatch();
    }
  }

  /** @throws the error for the user, unless the node did not respond and another try may follow. */
  #selectNextNode(thrown: unknown): void {
    // An earlier try may have created the job. A NoClusterError does not warn the user about this.
    if (thrown instanceof NoClusterError && this.#isSent)
      throw this.#lost ?? createUnansweredError(this.#node, thrown.message);
    if (!(thrown instanceof Unanswered)) throw thrown;
    this.#lost = thrown.reason;
    const hasOtherNode = !thrown.silent || this.client.urls.length > 1;
    if (!this.input.canRepeat || !hasOtherNode || ++this.#unanswered >= triesMax) throw thrown.reason;
    this.client.switchNode('did not respond to the submission', this.#node);
  }

  checkRepeat(refusal: Refusal, error: ProblemError): void {
    const { client } = this;
    const { problem } = error;
    const isUnavailable = refusal !== 'keyInUse';
    // Only an earlier try of this submission can still hold a random key.
    if (!isUnavailable && (this.input.parts.key ?? this.#lost ?? this.#refusedAt) === undefined) throw error;
    const isFirst = this.#refusedAt === undefined;
    this.#refusedAt ??= client.clock.monotonic();
    if (!this.input.canRepeat || client.clock.monotonic() - this.#refusedAt >= repeatMs) {
      const hint = [problem.hint, mayBeRunningHint].filter(Boolean).join('; ');
      const mayRun = refusal === 'busy' ? this.#lost !== undefined : this.#isSent;
      throw mayRun ? new ProblemError({ ...problem, hint }) : error;
    }
    if (isFirst && isUnavailable)
      client.note(`${problem.detail}; repeating the submission for up to ${repeatMs / 1000} s`);
    if (isUnavailable) client.leaveNode(this.#node);
  }
}

function toUnanswered(node: string, thrown: unknown, isSent: boolean): Unanswered {
  const refused = explainCertificateError(node, thrown);
  if (refused !== undefined) return new Unanswered(refused, false);
  const reason = describeError(thrown);
  const isResponseLost = isSent && !isRefusal(thrown);
  return new Unanswered(
    isResponseLost ? createUnansweredError(node, reason) : createClusterSilentError([node], reason),
    false,
  );
}

const isNetwork = (thrown: unknown): boolean =>
  /^(ECONN|EPIPE|ETIMEDOUT|EHOST|ENET|EAI_|ENOTFOUND)/.test((thrown as NodeJS.ErrnoException).code ?? '');

const isRefusal = (thrown: unknown): boolean => (thrown as NodeJS.ErrnoException).code === 'ECONNREFUSED';
