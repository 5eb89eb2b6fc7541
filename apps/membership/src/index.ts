export { membershipConfig } from './config.js';
export { service } from './service.js';
