import { type Failure, Fault, type Problem } from '@das/contracts';
import { toProblem as busProblemOf } from '@das/messaging';

const partialHint =
  'request the results with `partial` to get the items that are done; `failures` lists the items that failed';

/** The fault if a client requests the result of a job that ended without a result. */
export class NoResultFault extends Fault {
  constructor(
    job: string,
    readonly failure: Failure,
    state: string,
  ) {
    super('JOB_ENDED', `job ${job} ${state === 'cancelled' ? 'was cancelled' : `failed: ${failure.message}`}`, {
      hint: [failure.hint ?? `run das job ${job} for details`, partialHint].join('; '),
    });
  }
}

/** Returns the RFC 9457 document of a fault. The field `failure` is an extension. */
export function toProblemDocument(fault: Fault): Problem & { failure?: Failure } {
  const problem = busProblemOf(fault);
  return fault instanceof NoResultFault ? { ...problem, failure: fault.failure } : problem;
}

/**
 * Returns the fault for an internal error. It contains an ID with which the error can be found in the log, but not the text or stack of
 * the error.
 */
export function createInternalFault(id: string): Fault {
  return new Fault('INTERNAL', `an internal error occurred on this node; search its log for ${id}`);
}
