export { Scenario, checkState, createHeartbeat, createJobRecord, noFunctions, openPart } from './assigner.scenario.js';
export { type Comparison, listInconsistencies } from './self-check.js';
export { VirtualCluster } from './virtual-cluster.scenario.js';
export { runVirtualJob } from './virtual-job.scenario.js';
