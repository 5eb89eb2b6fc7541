import { readdir, stat } from 'node:fs/promises';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { SystemClock, loadConfig, createId } from '@das/platform';
import { type ExecutorConfig, getCodeCacheFolder, executorConfig, getScratchFolder } from '../config.js';
import { node, quietLog } from '../testing/fixtures.js';
import { ScriptWorkers } from './script-workers.js';

let config: ExecutorConfig;
let workers: ScriptWorkers | undefined;
afterEach(() => workers?.close());

async function openWorkers(): Promise<ScriptWorkers> {
  needs('python');
  const env = { PATH: process.env['PATH'], DAS_HOME: createTestFolder(), DAS_SLOTS: '1', DAS_SANDBOX: 'none' };
  config = loadConfig(executorConfig, { ...env, DAS_SANDBOX_START: 'lazy' });
  const context = { node, clock: new SystemClock(), env, createId, log: quietLog };
  return (workers = await ScriptWorkers.open(context, config, getScratchFolder(config, node)));
}

it('the folder for bundles exists before the first worker starts, because Landlock ignores missing folders', async () => {
  await openWorkers();
  expect((await stat(getCodeCacheFolder(config, node))).isDirectory()).toBe(true);
});

it('a lazy node keeps no worker and no fork server before the first job, and forks the workers of a local command', async () => {
  const { pools } = await openWorkers();
  expect(await readdir(getScratchFolder(config, node))).toEqual([]);
  const worker = await pools.acquire({ job: 'a', generation: 1, language: 'command', isWorkspaceJob: true });
  expect(worker.process.preloaded).toBe(true);
});
