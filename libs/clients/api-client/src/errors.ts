import type { Problem } from '@das/contracts';
import { getErrorMessage } from '@das/kernel';

/** The cluster rejected the request. docs/reference/errors.md describes the error codes, and the state after each error. */
export class ProblemError extends Error {
  readonly status: number;
  /** Set if the request has submitted a job that may exist. A repeat with this key creates no second job. */
  declare readonly idempotencyKey?: string;

  constructor(readonly problem: Problem) {
    super(problem.detail);
    this.name = 'ProblemError';
    this.status = problem.status;
  }
}

/** Returns whether the cluster has rejected a request with this code. */
export const hasCode = (thrown: unknown, code: Problem['code']): thrown is ProblemError =>
  thrown instanceof ProblemError && thrown.problem.code === code;

/**
 * No node responded. The caller can repeat the request later. A request that changes data may have been executed, although no response
 * arrived.
 */
export class NoClusterError extends Error {
  /** Set if the request has submitted a job that may exist. A repeat with this key creates no second job. */
  declare readonly idempotencyKey?: string;

  constructor(
    message: string,
    readonly details: { readonly hint?: string } = {},
  ) {
    super(message);
    this.name = 'NoClusterError';
  }
}

/** Parses the problem document of an error response. If the text is not a problem document, creates one from the status and the text. */
export function parseProblem(status: number, text: string): Problem {
  try {
    // `problemSchema` would add zod to every web page that uses this client.
    const problem = JSON.parse(text) as Problem;
    const { type, title, detail, code } = problem;
    if (Number.isInteger(problem.status) && [type, title, detail, code].every((value) => typeof value === 'string'))
      return problem;
  } catch {
    // A response that is not JSON probably comes from a proxy or another server.
  }
  const detail = `the node responded with status ${status}${text.trim() === '' ? '' : `: ${text.trim().slice(0, 300)}`}`;
  return { type: 'about:blank', title: 'Unexpected response', status, detail, code: 'INTERNAL' };
}

/** Returns the reason of a network error, which `fetch` stores in `cause`. */
export function describeError(thrown: unknown): string {
  const { cause, code } = thrown as { cause?: Error & { code?: string | number }; code?: string | number };
  const known = cause?.code ?? code;
  // A number, such as an exit code, explains nothing.
  if (typeof known === 'number') return getErrorMessage(thrown);
  return known === 'ECONNREFUSED' ? 'connection refused' : (known ?? getErrorMessage(cause?.message ?? thrown));
}

const foreign = [
  'is not from a CA that this client trusts',
  'run `das login URL` with a token from `das token create`, or set DAS_CA_FILE to a copy of ca.crt from the home of the cluster',
] as const;

/** The reason and the hint for each error code of TLS in Node.js. */
const certificateFaults: Readonly<Record<string, readonly [string, string]>> = {
  CERT_HAS_EXPIRED: ['has expired', 'check the clock of this machine, and run `das doctor` on the machine of the node'],
  CERT_NOT_YET_VALID: [
    'is not valid yet',
    'correct the clock of this machine or of the node; `das doctor` compares them',
  ],
  ERR_TLS_CERT_ALTNAME_INVALID: [
    'is for another name',
    'use the address that the node printed at its start, or add this name with `das up --tls-name NAME`',
  ],
  CERT_SIGNATURE_FAILURE: foreign,
  DEPTH_ZERO_SELF_SIGNED_CERT: foreign,
  SELF_SIGNED_CERT_IN_CHAIN: foreign,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: foreign,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: foreign,
};

/** Returns an error with the reason and a hint if `thrown` means that the client has refused the certificate of `url`. */
export function explainCertificateError(url: string, thrown: unknown): NoClusterError | undefined {
  const fault = certificateFaults[describeError(thrown)];
  if (fault === undefined) return undefined;
  return new NoClusterError(`the certificate of ${url} ${fault[0]}, so the token was not sent; ${fault[1]}`);
}
