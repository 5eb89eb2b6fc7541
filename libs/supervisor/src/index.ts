export { type Credentials, askDas } from './client/ask-das.js';
export { LocalNodes } from './client/local-nodes.js';
export { startCluster } from './cluster.js';
export { type Cluster, StartAbortedError } from './cluster-handle.js';
export { type ClusterOptions, isMqttUrl } from './cluster-options.js';
export {
  type ClusterState,
  checkHomeIsFree,
  findSupervisor,
  getStateFile,
  getTokenFile,
  listRunningProcesses,
  listRunningUrls,
  readState,
  removeState,
} from './cluster-state.js';
export {
  type Endpoint,
  type EndpointOptions,
  type Home,
  type Homes,
  addTrust,
  findGivenUrl,
  findUsedLogin,
  parseUrls,
  readHomeCa,
  resolveEndpoint,
  resolveHome,
  resolveHomes,
  resolveOwnHome,
  resolveToken,
} from './endpoint.js';
export { useHomeDatabase } from './home-database.js';
export { checkDiskSpace, diskNeededBytes, freeDiskBytes } from './home-watch.js';
export { getKeyringFile, replaceKeyring } from './home/gossip-keyring.js';
export { HomeAccessError, checkHome, createHome, isHomeLocked, lockHome } from './home/home-access.js';
export { type JoinedCluster, type SavedStart, readHomeRecord, updateHomeRecord } from './home/home-record.js';
export {
  getLoginFile,
  hasStoredTrust,
  listProvenNames,
  readLogin,
  removeLogin,
  removeTrust,
  storeTrust,
  writeLogin,
  writePrivateFile,
} from './home/login.js';
export { getJoinHome, identifyMachine } from './home/machine.js';
export { getAuthorityFile } from './home/secured-home.js';
export { JoinedNode, findLocalAddress } from './joined/joined-node.js';
export { toReachableUrls } from './joined/renewal.js';
export { AnnouncedServers } from './nats/announced-servers.js';
export { type NatsServer, findNatsServer, startNatsServer } from './nats/nats.js';
export { findStablePort, freePort, isPortFree, readNatsInfo } from './nats/probe.js';
export { type NodeHandle } from './node-process.js';
export { convertPostgres, findHomePostgres, planPostgresConversion } from './postgres-conversion.js';
export { PostgresMissingError, createToolFinder, findPostgres } from './postgres/binaries.js';
export { hasPostgresData, hasStaleLock } from './postgres/data-folder.js';
export { type PostgresServer, startPostgres } from './postgres/postgres.js';
export { openLog, readLastLine } from './processes/log-file.js';
export { identify, isAlive, signalProcess } from './processes/process-identity.js';
export { serverKinds, serverNames } from './processes/server-kinds.js';
export { type ReapedServer, ServerReaper } from './processes/server-reaper.js';
export { type Server } from './processes/server-watch.js';
export { type RelayChoices, withApiTunnel } from './relay/cluster-relay.js';
export { Relay } from './relay/relay.js';
export { type Uplink, forward } from './relay/uplink.js';
export { replaceHomeSecrets } from './replace-secrets.js';
export { findServerPrograms } from './replication/programs.js';
export { readServerRecord } from './server-record.js';
export { setUpDeployment, setUpKubernetes } from './setup/deployment.js';
export { setUpOwnNats } from './setup/nats-files.js';
export { waitUntil } from './wait-until.js';

/** Loads the functions that create and remove server machines. They need the library for certificates, which loads slowly. */
export const loadServerAdministration = () => import('./replication/administration.js');
/** Loads the function that asks the other server machines for their state. */
export const loadServerCheck = () => import('./replication/server-client.js');
