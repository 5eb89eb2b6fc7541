// A separate entry point, because it loads the sandbox library, which most commands of `das` do not need.
export { hidesSockets, probeMount } from './mount/probe-mount.js';
export { WorkerFilesLostError } from './mount/ports.js';
export { addMountVariables } from './mount/mount-plan.js';
export { findLeftover } from './mount/temp-files.js';
export { MountLauncher } from './mount/mount-launcher.js';
export { SoftwareMounts } from './mount/software-mounts.js';
export { MountTemplate } from './mount/mount-template.js';
export type { MountObstacle } from './mount/obstacles.js';
