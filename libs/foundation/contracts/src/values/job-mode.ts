/**
 * Where the items of a job run (ADR 25).
 * - `workspace`: in the environment of the submitter. A node uses the real files, or fetches them for remote execution.
 * - `sandbox`: with the programs of the node, and only with the files that were sent.
 */
export type ModeName = 'workspace' | 'sandbox';

/** Returns the mode of a submission, of a stored job, or of its view. */
export const getMode = ({ workspace }: { readonly workspace?: unknown }): ModeName =>
  workspace === undefined ? 'sandbox' : 'workspace';

/** Returns whether the store records what each machine does. Other jobs save that statement in each commit. */
export const hasNodeStatistics = (spec: {
  readonly workspace?: unknown;
  readonly options: { readonly hosts?: unknown };
}): boolean => (spec.workspace ?? spec.options.hosts) !== undefined;
