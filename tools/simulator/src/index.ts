/** The simulator of whole clusters, see docs/internals/simulation.md. Import it with `import { simulate } from '@das/simulator'`. */
export { type Endurance, runEndurance } from './runs/endurance.js';
export { findMutants } from './mutants/find-mutants.js';
export { type Mutant } from './mutants/mutant.js';
export { mutants } from './mutants/mutants.js';
export { InvariantViolation } from './cluster/invariant-checker.js';
export { type SimulationOptions, parseSimulationOptions } from './cluster/options.js';
export { type Seeds, runSeeds } from './runs/run-seeds.js';
export { type LargeRun, type LargeSize, simulateLarge } from './runs/large.js';
export { type Run, simulate } from './runs/simulate.js';
export type { Mutation } from './cluster/mutation.js';
