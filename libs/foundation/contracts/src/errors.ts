import { DasError } from '@das/kernel';
import type { Annotated } from './values/annotations.js';

/**
 * All error codes that clients can receive, with their HTTP status. `retryable`: the same request may succeed later. Listed in
 * docs/reference/errors.md.
 */
export const errorCodes = {
  REQUEST_INVALID: { status: 400, retryable: false, title: 'Invalid request' },
  SCRIPT_EMPTY: { status: 400, retryable: false, title: 'Empty script' },
  SCRIPT_SYNTAX: { status: 400, retryable: false, title: 'Syntax error in the script' },
  SCRIPT_NO_FUNCTION: { status: 400, retryable: false, title: 'The script defines no known function' },
  PARAMS_INVALID: { status: 400, retryable: false, title: 'Invalid parameter' },
  SCRIPT_LANGUAGE: { status: 400, retryable: false, title: 'Unknown language' },
  CODE_INVALID: { status: 400, retryable: false, title: 'Invalid code bundle' },
  CODE_NOT_FOUND: { status: 404, retryable: false, title: 'Code not found' },
  CODE_CORRUPT: { status: 500, retryable: false, title: 'The stored code is damaged' },
  OBJECT_NOT_FOUND: { status: 404, retryable: false, title: 'Object not found' },
  OBJECT_DAMAGED: { status: 500, retryable: false, title: 'The stored object is damaged' },
  OBJECT_MISMATCH: { status: 422, retryable: false, title: 'The bytes do not match the digest' },
  OBJECTS_FULL: { status: 507, retryable: false, title: 'The storage for objects is full' },
  RANGE_INVALID: { status: 416, retryable: false, title: 'The range is outside of the file' },
  REQUIREMENTS_UNAVAILABLE: { status: 400, retryable: false, title: 'Required packages are unavailable' },
  VENV_UNAVAILABLE: { status: 400, retryable: false, title: 'Virtual environment unavailable on all nodes' },
  PYTHON_UNAVAILABLE: { status: 400, retryable: false, title: 'Python version unavailable on all nodes' },
  WORKSPACE_UNAVAILABLE: { status: 400, retryable: false, title: 'No node has the environment of the submitter' },
  REMOTE_NEEDED: { status: 400, retryable: false, title: 'The node can run the job only as a remote worker' },
  REMOTE_REFUSED: {
    status: 400,
    retryable: false,
    title: 'A remote worker cannot run an item exactly as your machine would',
  },
  REMOTE_FAILED: { status: 400, retryable: false, title: 'An item has failed remotely, and runs again locally' },
  FILES_UNAVAILABLE: { status: 503, retryable: true, title: 'The file service of the submitter does not answer' },
  ACCESS_PENDING: { status: 503, retryable: true, title: 'The submitter is asked whether a node may read a path' },
  CLIENT_ABSENT: { status: 503, retryable: true, title: 'The client of a workspace job has ended or is cut off' },
  NODE_NONE_FITS: { status: 400, retryable: false, title: 'No node fits the placement of the job' },
  INPUT_MISSING: { status: 400, retryable: false, title: 'The job has no items' },
  INPUT_UNEXPECTED: { status: 400, retryable: false, title: 'The job does not accept input' },
  INPUT_FORMAT: { status: 400, retryable: false, title: 'The input cannot be divided into items' },
  INPUT_NOT_JSON: { status: 400, retryable: false, title: 'An item is not valid JSON' },
  INPUT_ITEM_TOO_LARGE: { status: 413, retryable: false, title: 'An item is too large' },
  UNAUTHORIZED: { status: 401, retryable: false, title: 'Missing or invalid token' },
  BUS_FORBIDDEN: { status: 403, retryable: false, title: 'The credential does not permit this message' },
  NOT_YOUR_ATTEMPT: { status: 403, retryable: false, title: 'The attempt or the job belongs to another node' },
  WORKSPACE_KEY_MISSING: { status: 403, retryable: false, title: 'Only the submitter has the key of this job' },
  SCOPE_MISSING: { status: 403, retryable: false, title: 'The token does not permit this' },
  TOO_MANY_REQUESTS: { status: 429, retryable: false, title: 'Too many failed logins from this address' },
  NODE_BUSY: { status: 429, retryable: true, title: 'The node handles too many submissions of this user' },
  TOKEN_NOT_FOUND: { status: 404, retryable: false, title: 'Token not found' },
  NOT_FOUND: { status: 404, retryable: false, title: 'Not found' },
  JOB_NOT_FOUND: { status: 404, retryable: false, title: 'Job not found' },
  NODE_NOT_FOUND: { status: 404, retryable: false, title: 'Node not found' },
  NODE_DRAINED: { status: 409, retryable: false, title: 'The node is drained' },
  NODE_NAME_TAKEN: { status: 409, retryable: false, title: 'Another node has this name' },
  NODE_MISMATCH: { status: 409, retryable: false, title: 'The clock or the version of the node does not fit' },
  NODE_REMOVED: { status: 409, retryable: false, title: 'The key belongs to a removed node' },
  AUTHORITY_UNAVAILABLE: { status: 503, retryable: true, title: 'No node with the authority replies' },
  INVITATION_INVALID: { status: 401, retryable: false, title: 'The invitation is not valid' },
  JOB_ENDED: { status: 409, retryable: false, title: 'The job has already ended' },
  JOB_CLOSED: { status: 409, retryable: false, title: 'The job accepts no more items' },
  ITEMS_CONFLICT: { status: 409, retryable: false, title: 'The numbers of the items do not fit the stored items' },
  JOB_UNFINISHED: { status: 409, retryable: true, title: 'The job has not ended yet' },
  JOB_OUTDATED: { status: 409, retryable: false, title: 'The job was restored from a backup that lacks its end' },
  JOB_IN_USE: { status: 409, retryable: false, title: 'A retry uses the items or results of the job' },
  JOB_UNREADABLE: { status: 409, retryable: false, title: 'This version cannot read the stored job' },
  JOB_RESTARTED: { status: 409, retryable: false, title: 'The job restarted with different items' },
  CURSOR_EXPIRED: { status: 410, retryable: false, title: 'The stream of ended jobs cannot continue at the cursor' },
  RESULTS_DELETED: { status: 410, retryable: false, title: 'The items and results of the job are deleted' },
  RETRY_NOTHING: { status: 409, retryable: false, title: 'No item is left to run again' },
  RETRY_NO_INPUT: { status: 409, retryable: false, title: 'The items of the job are not complete' },
  DELETION_UNCONFIRMED: { status: 409, retryable: false, title: 'The change would delete jobs' },
  LOCK_HELD: { status: 409, retryable: true, title: 'The lock is held by another client or attempt' },
  LOCK_LOST: { status: 409, retryable: false, title: 'The lock has expired or was released' },
  IDEMPOTENCY_KEY_IN_USE: { status: 409, retryable: true, title: 'A submission with this key is still being uploaded' },
  IDEMPOTENCY_KEY_REUSED: { status: 422, retryable: false, title: 'The key was used for a different submission' },
  IDEMPOTENCY_KEY_CANCELLED: { status: 409, retryable: false, title: 'The job of this key was cancelled' },
  BODY_TIMEOUT: { status: 408, retryable: true, title: 'The request body did not arrive in time' },
  PAYLOAD_TOO_LARGE: { status: 413, retryable: false, title: 'Message too large' },
  STORE_UNAVAILABLE: { status: 503, retryable: true, title: 'Database unavailable' },
  OBJECTS_UNAVAILABLE: { status: 503, retryable: true, title: 'Object storage unavailable' },
  BUS_UNAVAILABLE: { status: 503, retryable: true, title: 'Message bus unavailable' },
  SERVICE_UNAVAILABLE: { status: 503, retryable: true, title: 'Service unavailable' },
  REQUEST_TIMEOUT: { status: 503, retryable: true, title: 'Request timed out' },
  INTERNAL: { status: 500, retryable: false, title: 'Internal error (a defect in DAS Node)' },
} as const;
export type ErrorCode = keyof typeof errorCodes;

export interface FaultDetails extends Annotated {
  readonly field?: string | undefined;
  readonly expected?: string | undefined;
  readonly line?: number | undefined;
  readonly text?: string | undefined;
}

/** An error with one of the {@link errorCodes}. It keeps its code and details when it is sent over the message bus or REST. */
export class Fault extends DasError {
  readonly retryable: boolean;
  constructor(
    readonly code: ErrorCode,
    message: string,
    readonly details: FaultDetails & { hint?: string | undefined; cause?: unknown } = {},
  ) {
    super(message, { hint: details.hint, cause: details.cause });
    this.retryable = errorCodes[code].retryable;
  }
  get status(): number {
    return errorCodes[this.code].status;
  }
}

/** Returns the fault for an invalid field of a request. A client can put its own name of the field at the beginning of the message. */
export const createFieldFault = (
  field: string,
  reason: string,
  details: Pick<Fault['details'], 'expected' | 'hint' | 'line' | 'text' | 'annotations'> = {},
): Fault =>
  new Fault('REQUEST_INVALID', `${field}: ${reason}`, {
    field,
    ...details,
    annotations: [{ code: 'field', quote: `${field}: ` }, ...(details.annotations ?? [])],
  });

export const isErrorCode = (code: string): code is ErrorCode => Object.hasOwn(errorCodes, code);
