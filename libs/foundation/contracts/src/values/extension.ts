/*
 * A job runs in a sandbox, unless it belongs to the extension (ADR 25). The extension keeps its data in one field of the spec. The services
 * read that field only through this file.
 */

/** A submission, a stored job, or its view. */
export interface MaybeExtended {
  readonly workspace?: unknown;
}

/** Returns whether a job runs in a sandbox. The extension provides the environment and the further rules of any other job. */
export const isSandboxed = ({ workspace }: MaybeExtended): boolean => workspace === undefined;
