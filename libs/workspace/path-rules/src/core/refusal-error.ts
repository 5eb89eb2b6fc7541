import type { RemoteRefusal } from '@das/contracts';

/** Stops the work on a request, which is then answered with the refusal. */
export class RefusalError extends Error {
  constructor(readonly refusal: RemoteRefusal) {
    super(`the file service refuses the request (${refusal.kind})`);
  }
}
