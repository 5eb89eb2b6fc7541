import { DasError } from '@das/kernel';

/** The store rejects the request, because the attempt or its job has ended. */
export class RefusedError extends DasError {
  readonly code = 'ATTEMPT_REFUSED';
  readonly retryable = false;

  constructor(readonly outcome: 'staleAttempt' | 'jobEnded') {
    super(outcome);
  }
}
