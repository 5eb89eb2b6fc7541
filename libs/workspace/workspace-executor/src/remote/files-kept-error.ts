import type { ItemFailure } from '@das/contracts';

/** The files of a part are in a new folder of the submitter, because they could not take their places (ADR 150). */
export class FilesKeptError extends Error {
  /** `failure` belongs to the first item of the part. */
  constructor(readonly failure: ItemFailure) {
    super(failure.message);
  }
}
