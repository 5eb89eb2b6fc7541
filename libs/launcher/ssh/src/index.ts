export { HostClient, type Listeners } from './host-client.js';
export type { Caller, HostView, Prompt } from './control-socket.js';
export { type Targets, parseTargets, splitLoginFile, splitLogins } from './core/targets.js';
export { serveNode } from './host/serve-node.js';
export { readHostRecords } from './supervisor/host-records.js';
export { serveHosts } from './supervisor/serve-hosts.js';
