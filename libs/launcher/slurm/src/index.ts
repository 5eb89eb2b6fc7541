/** Requests nodes from Slurm while jobs wait. Read `core/allocations.ts` first: it makes the decisions, and `allocation-loop.ts` performs them. */
export {
  type Allocator,
  type SavedLedger,
  listSbatchArguments,
  readAllocators,
  readLedgers,
  saveAllocator,
} from './allocator-files.js';
export type { AllocatorHost } from './allocator-host.js';
export { emptyLedger, failuresMax, listFailures } from './core/allocations.js';
export { checkSbatchArguments, readSlurmJob, toSlurmSettings } from './core/slurm.js';
export { serveAllocators } from './serve-allocators.js';
export { readQueue, runSlurm } from './slurm-programs.js';
