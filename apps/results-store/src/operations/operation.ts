import type { ResultStore } from '@das/store-core';
import type { Database } from '../database/database.service.js';

/** The request of the operation `K` of the store. */
export type StoreRequest<K extends keyof ResultStore> = Parameters<ResultStore[K]>[0];
/** The reply of the operation `K` of the store. */
export type StoreReply<K extends keyof ResultStore> = ReturnType<ResultStore[K]>;
/** The operation `K` of the store. */
export type StoreOperation<K extends keyof ResultStore> = (
  db: Database,
  ...request: Parameters<ResultStore[K]>
) => StoreReply<K>;
