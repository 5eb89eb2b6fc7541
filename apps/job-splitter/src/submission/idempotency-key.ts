import { createHash } from 'node:crypto';
import {
  Fault,
  type IdempotencyKey,
  type JobRecord,
  clusterToken,
  idempotencyKeyPattern,
  isJobEnded,
} from '@das/contracts';
import { formatExactJson } from '@das/input';
import type { CheckedSubmission } from './checked-submission.js';

/**
 * Parses an Idempotency-Key. Some clients send it in quotes, because the header is a structured field. The quotes are not part of the key.
 * @throws Fault REQUEST_INVALID.
 */
export function parseKey(text: string): string {
  const key = /^"(.*)"$/.exec(text)?.[1] ?? text;
  if (idempotencyKeyPattern.test(key)) return key;
  throw new Fault('REQUEST_INVALID', 'the Idempotency-Key is not valid', {
    field: 'Idempotency-Key',
    expected: '1 to 255 visible ASCII characters',
    hint: 'create a random key for each submission, such as a UUID, and send the same key when you retry',
  });
}

/** Version of the digest. It is part of the hashed data, so digests of different versions never match. */
const recipe = 'das-submission-1';

/**
 * An idempotency key and the digest of the submitted body. The digest covers the values that describe the job. It does not cover values that
 * change with a retry: multipart boundaries, job IDs, traces and the node that receives the submission.
 */
export class KeyedBody {
  readonly #hash = createHash('sha256');

  constructor(
    private readonly key: string,
    submission: CheckedSubmission,
    /** Stands for the values of the variables, which the submission must not contain. */
    envDigest?: string,
    /** Each user has own keys. The store also separates those of the user's tenants. */
    private readonly owner: string = clusterToken.user,
  ) {
    const isOfInput = submission.idempotencyScope === 'input';
    this.#hash.update(isOfInput ? describeInput(submission) : describeSubmission(submission, envDigest));
  }

  /** Adds items in their order, each with its line end. The digest does not depend on how the items are divided into chunks and blocks. */
  addItems(bytes: Uint8Array): void {
    this.#hash.update(bytes);
  }

  /** Returns the idempotency key without a digest, because items are still arriving. */
  getPartialKey(): IdempotencyKey {
    return { owner: this.owner, key: this.key };
  }

  /** Returns the idempotency key with the digest of the complete body. */
  getKey(): IdempotencyKey & { digest: string } {
    return { owner: this.owner, key: this.key, digest: this.#hash.copy().digest('hex') };
  }
}

function describeSubmission(submission: CheckedSubmission, envDigest: string | undefined): string {
  const {
    code: { text = '', ...code },
    input,
    idempotencyScope: _,
    // Another replica can repeat the submission, for another request and in another time zone.
    callerContext: __,
    surroundings,
    // It has the machine of the client, and the time at which it has read its files.
    origin: ___,
    // One caller can wait for the job, and another one not.
    unattended: ____,
    ...rest
  } = submission;
  const format = input !== undefined && ('items' in input || 'files' in input) ? { items: true } : input;
  const mode = surroundings?.['NODE_ENV'];
  const textDigest = createHash('sha256').update(text).digest('hex');
  return `${JSON.stringify([recipe, { ...rest, code, input: format, envDigest, mode }])}\n${textDigest}\n`;
}

/** The items follow as lines, so the way in which they have arrived is left out. A later client may choose another way. */
function describeInput({ input = { items: [] }, params, context }: CheckedSubmission): string {
  const hasLines = 'items' in input || 'files' in input || 'format' in input;
  return `${formatExactJson([recipe, 'input', hasLines ? null : input, params, context ?? null])}\n`;
}

/**
 * Checks that the earlier job with an idempotency key can stand for a new submission. A cancelled one cannot, because it never runs.
 * @throws Fault IDEMPOTENCY_KEY_CANCELLED; IDEMPOTENCY_KEY_REUSED unless `isSameBody`.
 */
export function checkKeyHolder({ spec: { job, cancelling }, state }: JobRecord, isSameBody: boolean): void {
  const field = 'Idempotency-Key';
  if (state === 'cancelled' || (cancelling !== undefined && !isJobEnded(state)))
    throw new Fault('IDEMPOTENCY_KEY_CANCELLED', `the Idempotency-Key belongs to job ${job}, which was cancelled`, {
      field,
      hint: `submit the job with a new key, or continue the cancelled one with das retry ${job}`,
    });
  if (!isSameBody)
    throw new Fault(
      'IDEMPOTENCY_KEY_REUSED',
      `the Idempotency-Key belongs to job ${job}, which was submitted with a different body`,
      {
        field,
        hint: 'use a new key for each submission; if you have sent the same one before an upgrade, follow that job instead',
      },
    );
}

/** The fault if the idempotency key belongs to a job whose input is still being uploaded. */
export const createKeyInUseFault = (job: string, node: string): Fault =>
  new Fault(
    'IDEMPOTENCY_KEY_IN_USE',
    `${node} is still receiving the input of job ${job}, which has this Idempotency-Key`,
    {
      field: 'Idempotency-Key',
      hint: 'try again in a few seconds; if that upload fails, the key can be used again',
    },
  );
