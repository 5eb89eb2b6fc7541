export { service } from './service.js';
export { storeConfig } from './config.js';
