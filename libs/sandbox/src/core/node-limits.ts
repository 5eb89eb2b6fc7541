import type { PermittedLimits } from '@das/contracts';

/** The limits of every worker of a node. The limits of a job cannot be higher. */
export interface NodeLimits extends Readonly<PermittedLimits> {
  /** The limits for all workers of the node together (bytes). */
  readonly total: { readonly memoryBytes: number; readonly diskBytes: number };
}

const mib = 1024 * 1024;

/** The limits of a node in tests. A real node measures its machine. @internal */
export const testNodeLimits: NodeLimits = {
  memoryBytes: 2048 * mib,
  processes: 256,
  fileBytes: 1024 * mib,
  scratchBytes: 256 * mib,
  total: { memoryBytes: 4096 * mib, diskBytes: 8192 * mib },
};
