/* The table of the public API. Each export is one operation, and its name is the `operationId` in the OpenAPI document. */
export * from './submissions.js';
export * from './job-batches.js';
export * from './jobs.js';
export * from './ended-jobs.js';
export * from './consumer-groups.js';
export * from './open-jobs.js';
export * from './file-service.js';
export * from './running.js';
export * from './results.js';
export * from './objects.js';
export * from './cluster.js';
export * from './policies.js';
export * from './joining.js';
export * from './locks.js';
export * from './dashboard.js';
export * from './tokens.js';
