import { setFlagsFromString } from 'node:v8';

/**
 * V8 starts a full garbage collection when the old generation has grown by this share since the last one (percent). Unused buffers
 * stay in memory until then. With V8's default, a node that reads a large input would keep about four times as many of them.
 */
const heapGrowthPercent = 50;

/** V8 rejects a code cache if its flags have changed. So the bundle of the node sets this flag before it loads (vite.config.mjs). */
export const heapGrowthFlag = `--heap-growing-percent=${heapGrowthPercent}`;

/** Limits the unused memory of this process. Call it once, when the process starts. */
export const limitHeapGrowth = (): void => setFlagsFromString(heapGrowthFlag);
