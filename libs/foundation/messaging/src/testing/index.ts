/** The bus and the event log in memory, for tests. */
export { MemoryBus } from './memory/bus.js';
export { MemoryEventLog } from './memory/event-log.js';
export { MemoryHub } from './memory/hub.js';
