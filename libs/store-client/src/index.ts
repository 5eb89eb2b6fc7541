export { LockClient, describeHolder } from './lock-client.js';
export { readCode } from './read-code.js';
export { StoppedError, waitUnlessStopped, isTransient, retry } from './retry.js';
export { type JobWithCounts, StoreClient, createUnknownJobFault } from './store-client.js';
export { findPageServer } from './find-page-server.js';
