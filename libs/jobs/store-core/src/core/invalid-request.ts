import { type CommitRequest, Fault } from '@das/contracts';

/** Returns the fault for a request that breaks a rule of the store. Nothing has changed, and the same request will fail again. */
export const createRequestFault = (field: string, expected: string): Fault =>
  new Fault('REQUEST_INVALID', `${field}: expected ${expected}`, { field, expected });

/** Returns the fault for a node that commits the attempt of another node. Nothing has changed. */
export const createForeignAttemptFault = ({ node, attempt: { job, part, attempt } }: CommitRequest): Fault =>
  new Fault('NOT_YOUR_ATTEMPT', `attempt ${attempt} of ${part} of job ${job} was not assigned to ${node}`, {
    hint: 'the credential of this node may be stolen; remove the node with `das node remove`',
  });
