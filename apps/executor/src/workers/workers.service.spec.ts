import { readdir, stat } from 'node:fs/promises';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { loadConfig } from '@das/platform';
import { type ExecutorConfig, getCodeCacheFolder, executorConfig, getScratchFolder } from '../config.js';
import { node } from '../testing/fixtures.js';
import { createWorkers } from '../testing/test-workers.js';
import type { WorkersService } from './workers.service.js';

let config: ExecutorConfig;
let workers: WorkersService | undefined;
afterEach(() => workers?.close());

async function openWorkers(): Promise<WorkersService> {
  needs('python');
  const env = { PATH: process.env['PATH'], DAS_HOME: createTestFolder(), DAS_SLOTS: '1', DAS_SANDBOX: 'none' };
  config = loadConfig(executorConfig, env);
  workers = createWorkers({ ...env, DAS_SANDBOX_START: 'lazy' });
  await workers.onModuleInit();
  return workers;
}

it('the folder for bundles exists before the first worker starts, because Landlock ignores missing folders', async () => {
  await openWorkers();
  expect((await stat(getCodeCacheFolder(config, node))).isDirectory()).toBe(true);
});

it('a lazy node keeps no worker and no fork server before the first job, and forks the workers of a local command', async () => {
  const { pools } = await openWorkers();
  expect(await readdir(getScratchFolder(config, node))).toEqual([]);
  const worker = await pools.acquire({ job: 'a', generation: 1, language: 'command', isUnsandboxed: true });
  expect(worker.process.preloaded).toBe(true);
});
