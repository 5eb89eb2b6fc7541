import { DasError } from '@das/kernel';
import { NotStartedError } from '@das/sandbox';
import type { StartFailure } from './messages.js';

/** The worker has exited. Its view has ended with it, and the changes of its part are lost. */
export class ViewEndedError extends DasError {
  readonly code = 'EXECUTION_VIEW_ENDED';
  readonly retryable = true;
  constructor() {
    super('the worker has exited, so the files of its part are lost');
  }
}

/** A view could not be mounted, or its program could not be started. No process is left. */
export class ViewStartError extends NotStartedError {
  constructor(readonly failure: StartFailure) {
    const isCommand = failure.step === 'program' || failure.step === 'folder';
    super(isCommand ? failure.message : `its view cannot be mounted (${failure.step}): ${failure.message}`);
  }
}
