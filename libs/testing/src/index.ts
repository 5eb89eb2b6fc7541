export { FakeClock, flushPromises } from './fake-clock.js';
export { createTestLog } from './log.js';
export { type Mosquitto, mosquittoServer, skipsMosquitto, startMosquitto } from './mosquitto.js';
export { natsServer } from './nats.js';
export { isRunning } from './processes.js';
export { type TestDatabase, type TestPostgres, databasePerTest, queryOnce, startTestPostgres } from './postgres.js';
export { startClusterOnTestBus } from './test-bus.js';
export { until } from './until.js';
export { ReplicatedPostgres } from './replicated-postgres.js';
