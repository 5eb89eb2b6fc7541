// @tier release
// @needs system-python
import { needs } from '@das/testing/run';
import { runtimeContract } from '../testing/contract/runtime.contract.js';
import { benchHarness } from '../testing/bench-harness.js';
import { pythonScripts } from '../testing/python-scripts.js';
import { VenvFolder } from '../testing/venvs.js';
import { findVenv } from './find-venv.js';
import { VenvRuntime } from './venv-runtime.js';

needs('python', 'bubblewrap');

// The contract tests run in sandboxes, because a sandbox must also restrict the interpreter of a virtual environment.
for (const how of ['bwrap', 'landlock'] as const)
  runtimeContract(
    `python of a virtual environment, by ${how}`,
    async () => {
      const venvs = await VenvFolder.make();
      const reads = [venvs.root];
      const runtime = new VenvRuntime(await findVenv(await venvs.venv('green'), undefined));
      const harness = await benchHarness({ how, runtime, reads }, { strictJson: true });
      return { ...harness, close: () => harness.close().finally(() => venvs.close()) };
    },
    pythonScripts,
  );
