export { service } from './service.js';
export { type StoreConfig, storeConfig } from './config.js';
