// @tier release
import { launchModes } from '../testing/worker-bench.js';
import { testWorkerPool } from '../testing/contract/worker-pool.contract.js';

// worker-pool.spec.ts tests the default mode.
describe.each(launchModes.filter((mode) => mode !== 'bwrap'))('the worker pool (%s)', (how) => testWorkerPool(how));
