// @tier release
import { runtimeContract } from '../testing/contract/runtime.contract.js';
import { benchHarness } from '../testing/bench-harness.js';
import { pythonScripts } from '../testing/python-scripts.js';
import { launchModes } from '../testing/worker-bench.js';

// python-runtime.spec.ts tests the default mode.
for (const how of launchModes.filter((mode) => mode !== 'bwrap'))
  runtimeContract(`python by ${how}`, () => benchHarness({ how }, { strictJson: true }), pythonScripts);
