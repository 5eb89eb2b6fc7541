import type { PermittedLimits } from '@das/contracts';

/** The limits of every worker of a node. The limits of a job cannot be higher. */
export interface NodeLimits extends Readonly<PermittedLimits> {
  /** The limits for all workers of the node together (bytes). */
  readonly total: { readonly memoryBytes: number; readonly diskBytes: number };
}
