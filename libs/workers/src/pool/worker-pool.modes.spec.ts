// @tier always
import { launchModes } from '../testing/worker-bench.js';
import { testWorkerPool } from './worker-pool.contract.js';

// worker-pool.spec.ts tests the default mode.
describe.each(launchModes.filter((mode) => mode !== 'bwrap'))('the worker pool (%s)', (how) => testWorkerPool(how));
