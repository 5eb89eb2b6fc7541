/** A GPU that a worker may use. */
export interface WorkerGpu {
  /** Its name in CUDA_VISIBLE_DEVICES. */
  readonly id: string;
  /** The path of its character device. */
  readonly device: string;
  /** Its folders in /sys. */
  readonly folders: readonly string[];
}

/** Paths of the host that a sandbox shows to a worker with GPUs. Paths that do not exist are skipped. */
export interface GpuAccess {
  readonly devices: readonly string[];
  readonly readable: readonly string[];
}

/** Devices of the driver that all workers with GPUs share. A process can use a GPU through them only if it can open the GPU's device. */
const driverDevices = ['/dev/nvidiactl', '/dev/nvidia-uvm'];
/** CUDA reads from these folders whether the driver is loaded, and how the processors and the memory are arranged. */
const driverFolders = [
  '/sys/module/nvidia',
  '/sys/module/nvidia_uvm',
  '/sys/devices/system/cpu',
  '/sys/devices/system/node',
  '/sys/devices/system/memory/block_size_bytes',
];

/** Returns what a worker needs to use these GPUs. A worker without GPUs needs nothing. */
export function listGpuAccess(gpus: readonly WorkerGpu[] = []): GpuAccess {
  if (gpus.length === 0) return { devices: [], readable: [] };
  return {
    devices: [...driverDevices, ...gpus.map(({ device }) => device)],
    readable: [...driverFolders, ...gpus.flatMap(({ folders }) => folders)],
  };
}
