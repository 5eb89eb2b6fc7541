export { LockClient, describeHolder } from './lock-client.js';
export { findPageServer, readCode } from './objects.js';
export { StoppedError, throwIfStopped, waitUnlessStopped, isTransient, retry } from './retry.js';
export { type JobWithCounts, StoreClient, createUnknownJobFault } from './store-client.js';
export { RefusedError } from './refused-error.js';
