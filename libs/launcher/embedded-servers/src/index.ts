export { planRestart } from './core/backoff.js';
export { createHomeDatabase, useHomeDatabase } from './home-database.js';
export { prepareNatsAccess } from './nats/access.js';
export { AnnouncedServers } from './nats/announced-servers.js';
export {
  type NatsServer,
  type NatsServerOptions,
  findNatsServer,
  requiredNatsSettings,
  startNatsServer,
} from './nats/nats.js';
export { readNatsInfo } from './nats/probe.js';
export { convertPostgres, findHomePostgres, planPostgresConversion } from './postgres-conversion.js';
export { type PostgresAccount, findPostgresAccount } from './postgres/account.js';
export {
  PostgresMissingError,
  createPostgresSearch,
  createToolFinder,
  findPostgres,
  findPostgresOfVersion,
} from './postgres/binaries.js';
export {
  findRunningPostgres,
  hasPostgresData,
  hasStaleLock,
  readDataVersion,
  removeStaleLock,
} from './postgres/data-folder.js';
export { type PostgresServer, startPostgres } from './postgres/postgres.js';
export { createServerSettings, loginSeconds, nodeRole, superuser } from './postgres/settings.js';
export { openSocketFolder, removeSocketFolder } from './postgres/socket-folder.js';
export { followLog, openLog, readLastLine, rotateLog } from './processes/log-file.js';
export { findStablePort, freePort, isPortFree, listenOnce } from './processes/ports.js';
export { createServerEnvironment } from './processes/server-environment.js';
export { type ReapedServer, ServerReaper } from './processes/server-reaper.js';
export { type Server, type WatchOptions, WatchedServer, watchServer } from './processes/server-watch.js';
export {
  type ServerFiles,
  formatDatabaseUrl,
  listAddresses,
  listServerFiles,
  readServerRecord,
  serverPorts,
  writeServerRecord,
} from './server-record.js';
