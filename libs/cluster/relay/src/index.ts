export { type Servers, openServer } from './broker-link.js';
export { type RelayChoices, ClusterRelay, withApiTunnel } from './cluster-relay.js';
export { Relay } from './relay.js';
export { type Target, type Uplink, forward } from './uplink.js';
