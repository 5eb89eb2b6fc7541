import { DasError } from '@das/kernel';

/**
 * Thrown if a service could not start, for a reason that the operator can fix. All connections and ports of the service are closed again.
 */
export class StartError extends DasError {
  readonly code = 'START_FAILED';
  readonly retryable = true;
}

/** The credential of a node that has joined has expired or was revoked. Its supervisor renews an expired one, and otherwise gives up. */
export class CredentialError extends StartError {
  /** What `das status` shows after the supervisor has exited. The option is for a message that already ends with its hint. */
  readonly refusal: CredentialRefusal;
  constructor(message: string, options?: { hint?: string | undefined; refusal?: CredentialRefusal | undefined }) {
    super(message, options);
    this.refusal = options?.refusal ?? { cause: message, next: options?.hint ?? '' };
  }
}

export interface CredentialRefusal {
  readonly cause: string;
  readonly next: string;
}

/** The next step for a joined machine that does not reach its cluster. */
export const findClusterHint =
  'start the first machine; if it has a new address, run `das join NEW_URL` here, without an invitation';
