export { type PostgresServer, startPostgres } from './postgres/postgres.js';
export { type NatsServer, startNatsServer } from './nats/nats.js';
export { getKeyringFile } from './home/gossip-keyring.js';
export { getAuthorityFile } from './home/secured-home.js';
export { replaceHomeSecrets } from './replace-secrets.js';
export { findNatsServer } from './nats/nats.js';
export { isPortFree, readNatsInfo } from './nats/probe.js';
export { findStablePort, freePort } from './nats/probe.js';
export { type Cluster, StartAbortedError } from './cluster-handle.js';
export { startCluster } from './cluster.js';
export { type RelayChoices } from './relay/cluster-relay.js';
export { Relay } from './relay/relay.js';
export { forward } from './relay/uplink.js';
export type { Uplink } from './relay/uplink.js';
export { type ClusterOptions, isMqttUrl } from './cluster-options.js';
export {
  type ClusterState,
  checkHomeIsFree,
  findSupervisor,
  readState,
  removeState,
  getStateFile,
  getTokenFile,
  listRunningProcesses,
  listRunningUrls,
} from './cluster-state.js';
export { HomeAccessError, checkHome, createHome } from './home/home-access.js';
export { getJoinHome, identifyMachine } from './home/machine.js';
export { waitUntil } from './wait-until.js';
export { ServerReaper, type ReapedServer } from './server-reaper.js';
export { readLastLine, openLog } from './processes/log-file.js';
export { findServerPrograms } from './replication/programs.js';
export { PostgresMissingError, findPostgres } from './postgres/binaries.js';
export { type NodeHandle } from './node-process.js';
export { identify, isAlive, signalProcess } from './processes/process-identity.js';
export { type Server } from './server-watch.js';
export { isHomeLocked, lockHome } from './home/home-access.js';
export { hasStaleLock } from './postgres/data-folder.js';
export { useHomeDatabase } from './home-database.js';
export { convertPostgres, findHomePostgres, planPostgresConversion } from './postgres-conversion.js';
export { hasPostgresData } from './postgres/data-folder.js';
export { checkDiskSpace, diskNeededBytes, freeDiskBytes } from './home-watch.js';
export { type SavedStart, readHomeRecord, updateHomeRecord } from './home/home-record.js';
export {
  type Endpoint,
  type EndpointOptions,
  type Home,
  type Homes,
  addTrust,
  findUsedLogin,
  parseUrls,
  readHomeCa,
  resolveEndpoint,
  resolveHome,
  resolveHomes,
  resolveOwnHome,
  resolveToken,
} from './endpoint.js';
export { hasStoredTrust, listProvenNames, removeTrust, storeTrust } from './home/login.js';
export { getLoginFile, readLogin, removeLogin, writeLogin, writePrivateFile } from './home/login.js';
export type { JoinedCluster } from './home/home-record.js';
export { JoinedNode } from './joined/joined-node.js';
export { findLocalAddress } from './joined/joined-node.js';
export { toReachableUrls } from './joined/renewal.js';
export { replaceKeyring } from './home/gossip-keyring.js';
export { withApiTunnel } from './relay/cluster-relay.js';
export { readServerRecord } from './server-record.js';
/** Loads the functions that create and remove server machines. They need the library for certificates, which loads slowly. */
export const loadServerAdministration = () => import('./replication/administration.js');
/** Loads the function that asks the other server machines for their state. */
export const loadServerCheck = () => import('./replication/server-client.js');
export { AnnouncedServers } from './nats/announced-servers.js';
export { setUpDeployment } from './setup/deployment.js';
export { setUpKubernetes } from './setup/deployment.js';
export { setUpOwnNats } from './setup/nats-files.js';
export { type Credentials, askDas } from './client/ask-das.js';
export { LocalNodes } from './client/local-nodes.js';
