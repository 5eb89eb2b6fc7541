import type { NodeLimits } from '../launch/launcher.js';

const mib = 1024 * 1024;

/** The limits of a node in tests. A real node measures its machine. */
export const testNodeLimits: NodeLimits = {
  memoryBytes: 2048 * mib,
  processes: 256,
  fileBytes: 1024 * mib,
  scratchBytes: 256 * mib,
  total: { memoryBytes: 4096 * mib, diskBytes: 8192 * mib },
};
