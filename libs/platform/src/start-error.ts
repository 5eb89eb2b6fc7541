import { DasError } from '@das/kernel';

/**
 * Thrown if a service could not start, for a reason that the operator can fix. All connections and ports of the service are closed again.
 */
export class StartError extends DasError {
  readonly code = 'START_FAILED';
  readonly retryable = true;
}

/** The credential of a node that has joined has expired or was revoked. Only a new invitation helps, so the node is not restarted. */
export class CredentialError extends StartError {}
