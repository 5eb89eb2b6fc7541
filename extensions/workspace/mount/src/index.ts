export { MountLauncher } from './mount-launcher.js';
export { addMountVariables } from './mount-plan.js';
export { MountTemplate } from './mount-template.js';
export type { MountObstacle } from './obstacles.js';
export {
  type Extent,
  type Listing,
  type Mount,
  type MountChange,
  type ReplacedFile,
  type MountSource,
  type SoftwareUser,
  WorkerFilesLostError,
} from './ports.js';
export { hidesSockets, probeMount } from './probe-mount.js';
export { SoftwareMounts } from './software-mounts.js';
export { findLeftover } from './temp-files.js';
