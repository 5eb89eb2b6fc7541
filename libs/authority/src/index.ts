export { type Authority, createAuthority, loadAuthority, saveAuthority } from './authority.js';
export { createClientKeys, createNatsKeys, issueClientCertificate, issueNatsCredential } from './client-credentials.js';
export { toNatsKey } from './nats-keys.js';
export { type NodeKeys, createNodeKeys, issueNodeCredential, toNodeCredential } from './node-credentials.js';
export { issueBusIdentity, issueRouteIdentity, readStoredAccounts, renderNatsAccess } from './nats-server.js';
export { issueOwnCredential, listOwnHosts } from './own-credential.js';
export { revokeNatsKeys } from './revoke.js';
export { createRenewalRequest, renewNodeCredential } from './renewal.js';
export { formatCreds } from './nats-claims.js';
