/* All modules that define messages of the bus. The permissions of the roles are generated from their exports. */
export * from '../api-bodies.js';
export * from '../api/checks.js';
export * from '../nodes/survival.js';
export * from '../dashboard.js';
export * from '../election.js';
export * from '../events.js';
export * from '../execution.js';
export * from '../folders.js';
export * from '../membership.js';
export * from '../nodes/running-attempts.js';
export * from '../policy/messages.js';
export * from '../running-item.js';
export * from '../store/index.js';
export * from '../telemetry.js';
export * from '../api/rendezvous.js';
export * from './renewal.js';
export * from '../api/join-messages.js';
