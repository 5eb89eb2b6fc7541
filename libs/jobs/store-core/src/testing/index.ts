/** The store in memory, for tests. Simulations call its operations as synchronous functions. */
export { MemoryResultStore } from './memory/memory-result-store.js';
export {
  type MemoryData,
  type MemoryJob,
  type MemoryOperation,
  type MemoryContext,
  createEmptyData,
} from './memory/data.js';
export * from './memory/change-job.js';
export * from './memory/input.js';
export { reserveStarts } from './memory/quotas.js';
export * from './memory/terms.js';
export * from './memory/views.js';
export * from './memory/work.js';
export { type ResultStore, type StoreOperationName, storeOperationNames, storeOperations } from './result-store.js';
