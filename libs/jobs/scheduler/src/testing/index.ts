export { listInconsistencies } from './self-check.js';
export { runVirtualJob } from './virtual-job.scenario.js';
