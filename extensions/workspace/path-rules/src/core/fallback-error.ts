import type { FallbackReason } from '@das/contracts';

/** Stops the work on a request, which is then answered with the fallback. */
export class FallbackError extends Error {
  constructor(readonly fallback: FallbackReason) {
    super(`the file service refuses the request (${fallback.kind})`);
  }
}

/** Returns the error for something that only a local node can do. */
export const fallBack = (detail: string, path?: string): FallbackError =>
  new FallbackError({ kind: 'unsupported', path, detail });
