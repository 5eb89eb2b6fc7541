export { LockClient, describeHolder } from './lock-client.js';
export { findPageServer, readCode } from './objects.js';
export { StoppedError, waitUnlessStopped, isTransient, retry } from './retry.js';
export { type JobWithCounts, StoreClient, createUnknownJobFault } from './store-client.js';
