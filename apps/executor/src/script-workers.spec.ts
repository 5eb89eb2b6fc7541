import { stat } from 'node:fs/promises';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { SystemClock, loadConfig, createId } from '@das/platform';
import { getCodeCacheFolder, executorConfig, getScratchFolder } from './config.js';
import { node, quietLog } from './testing/fixtures.js';
import { ScriptWorkers } from './script-workers.js';

it('the folder for bundles exists before the first worker starts, because Landlock ignores missing folders', async () => {
  needs('python');
  const home = createTestFolder();
  const env = { PATH: process.env['PATH'], DAS_HOME: home, DAS_SLOTS: '1', DAS_SANDBOX: 'none' };
  const config = loadConfig(executorConfig, env);
  const context = { node, clock: new SystemClock(), env, createId, log: quietLog };
  const workers = await ScriptWorkers.open(context, config, getScratchFolder(config, node));
  await workers.close();
  expect((await stat(getCodeCacheFolder(config, node))).isDirectory()).toBe(true);
});
