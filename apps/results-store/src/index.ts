export { service } from './service.js';
export { PostgresResultStore } from './operations/postgres-result-store.js';
export { openStore } from './objects/object-storage.module.js';
export { type StoreConfig, storeConfig } from './config.js';
