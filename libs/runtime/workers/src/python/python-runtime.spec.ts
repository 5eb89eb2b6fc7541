// @tier ci
import { runtimeContract } from '../testing/contract/runtime.contract.js';
import { benchHarness } from '../testing/bench-harness.js';
import { pythonScripts } from '../testing/python-scripts.js';

runtimeContract('python by bwrap', () => benchHarness({ how: 'bwrap' }, { strictJson: true }), pythonScripts);
