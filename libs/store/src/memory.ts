/** The operations of the in-memory store as synchronous functions, for simulations: `import { savePlan } from '@das/store/memory'`. */
export {
  type MemoryData,
  type MemoryJob,
  type MemoryOperation,
  type MemoryContext,
  createEmptyData,
} from './memory/data.js';
export * from './memory/change-job.js';
export * from './memory/input.js';
export * from './memory/terms.js';
export * from './memory/views.js';
export * from './memory/work.js';
