export { checkParts, checkResult } from './checks.js';
export { checkEffects, listInterrupted } from './effects.js';
export { createExpectedJob, drawShape } from './expected-job.js';
export { type FaultKind, type Processes, listFaultKinds } from './faults.js';
export { type Pace, describeFault, planFaults, shortPace, shuffle, usualPace } from './fault-plan.js';
export { bounds, findMissedBounds, formatPercent, summarizeRuns, formatTable, type Summary } from './report.js';
export { type SeededRun, type SessionOptions, performRuns } from './session.js';
export { type Leftovers, type Strategy } from './reliability-cluster.js';
