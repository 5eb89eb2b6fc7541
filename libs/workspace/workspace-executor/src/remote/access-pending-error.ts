import { NodeIncompatibleError } from '@das/workers';

/** The node pauses, and its part can run anywhere, because the submitter decides about a path (ADR 139). */
export class AccessPendingError extends NodeIncompatibleError {
  constructor() {
    super('ACCESS_PENDING', 'it needs your permission to read a private path', '');
  }
}
