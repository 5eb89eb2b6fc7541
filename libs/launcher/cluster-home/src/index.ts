export { type Credentials, askDas, runDas } from './client/ask-das.js';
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
} from './client/endpoint.js';
export { LocalNodes } from './client/local-nodes.js';
export { readCaFile } from './client/trust.js';
export {
  type ClusterState,
  HomeInUseError,
  checkHomeIsFree,
  claimHome,
  findSupervisor,
  getSettingsFile,
  getStateFile,
  getTokenFile,
  identifySelf,
  listRunningProcesses,
  listRunningUrls,
  readState,
  removeState,
  restoreState,
  writeState,
} from './files/cluster-state.js';
export { ensureKeyrings, getKeyringFile, replaceKeyring } from './files/gossip-keyring.js';
export { HomeAccessError, checkHome, createHome, isHomeLocked, lockHome } from './files/home-access.js';
export {
  type HomeRecord,
  type JoinedCluster,
  type SavedStart,
  readHomeRecord,
  saveRefusal,
  updateHomeRecord,
} from './files/home-record.js';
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
} from './files/login.js';
export { type Machine, getJoinHome, identifyMachine } from './files/machine.js';
export { ensureAuthority, getAuthorityFile, replaceAuthority, secureHome } from './files/secured-home.js';
export { type StoredToken, createToken, ensureToken } from './files/token.js';
export {
  type ProcessIdentity,
  endProcess,
  hasExited,
  identify,
  isAlive,
  signalProcess,
} from './processes/process-identity.js';
export { type ByServer, type ServerName, getServerLog, serverKinds, serverNames } from './processes/server-kinds.js';
