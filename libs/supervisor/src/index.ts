export { type Cluster, StartAbortedError } from './cluster-handle.js';
export { type ClusterOptions, isMqttUrl } from './cluster-options.js';
export { startCluster } from './cluster.js';
export { checkDiskSpace, diskNeededBytes, freeDiskBytes } from './home-watch.js';
export { JoinedNode, findLocalAddress } from './joined/joined-node.js';
export { toReachableUrls } from './joined/renewal.js';
export { replaceHomeSecrets } from './replace-secrets.js';
export { setUpDeployment, setUpKubernetes } from './setup/deployment.js';
export { setUpOwnNats } from './setup/nats-files.js';
