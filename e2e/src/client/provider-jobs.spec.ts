// @tier release
import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { addDasToPath } from '../support/das-on-path.js';
import { clusterForTests, userHome, writeFiles } from '../support/harness.js';
import { Project } from './project.js';
import { providerJobProject } from './provider-job-programs.js';

// With one slot, one instance of the provider counts all tries.
const running = clusterForTests({ nodes: 1, slots: 1, split: false });
const project = new Project(createTestFolder());
const waitMs = 240_000;

async function run(...words: string[]): Promise<unknown> {
  const env = { ...userHome, DAS_HOME: running.home, PATH: addDasToPath(project.folder) };
  return JSON.parse(await project.run(['node', ...words], env));
}

beforeAll(async () => {
  await project.install();
  await writeFiles(project.folder, providerJobProject);
  project.link('@nestjs/common', '@nestjs/core', 'reflect-metadata', 'rxjs');
}, waitMs);

describe('the jobs of a provider', () => {
  it(
    'behave the same in the cluster and with `local: true`',
    async () => {
      const local = await run('tour.js', 'local');
      const items = { total: 4, final: true, committed: 2, failed: 2 };
      const status = { name: 'Rows.save', state: 'succeeded', items, metadata: { user: 7 } };
      expect(local).toEqual({
        end: { state: 'succeeded', done: 2, failed: 2, total: 4 },
        status,
        outcomes: [{ id: 1 }, 'row 2', 'row 3 must wait', 'row 4 is invalid, try 1'],
        isRepeated: true,
        refusals: [
          ...['IDEMPOTENCY_KEY_REUSED', 'IDEMPOTENCY_KEY_REUSED', 'TypeError', 'TypeError'],
          ...Array<string>(4).fill('NotFoundException'),
          ...['JobError', 'RETRY_NOTHING', 'JOB_ENDED'],
        ],
        retry: { ...status, items: { ...items, committed: 3, failed: 1 }, isOfJob: true, third: { id: 3 } },
        isRetryRepeated: true,
        strict: ['strict', ['failed']],
        results: ['row 8'],
      });
      expect(await run('tour.js', 'cluster')).toEqual(local);
    },
    waitMs,
  );

  it(
    'keep their idempotency key when the code and the variables change',
    async () => {
      const first = await run('deploy.js', '1');
      await appendFile(join(project.folder, 'rows.js'), '\nexport const version = 2;');
      expect(await run('deploy.js', '2')).toBe(first);
    },
    waitMs,
  );
});

describe('an idempotency key', () => {
  it('does not return the job of another pool', async () => {
    expect(await run('two-pools.js')).toBe('IDEMPOTENCY_KEY_REUSED');
  });
});

describe('the handle of a job', () => {
  it.each(['sandbox', 'workspace'])(
    'shows a pause, resumes and retries a %s job',
    async (mode) => {
      expect(await run('handle.js', mode)).toEqual({
        paused: ['paused', 'paused', 'job ID is paused. Continue it with job.resume(), or with: das job resume ID'],
        isRepeated: true,
        resumed: 'running',
        counts: { total: 20, final: true, committed: 19, failed: 1 },
        isRetry: true,
        failure: 'token: undefined',
        ofId: mode === 'sandbox' ? 'succeeded' : 'WorkspaceError',
        metadata: { a: 1 },
        isOneRun: true,
      });
    },
    waitMs,
  );
});
