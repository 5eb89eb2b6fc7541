// @tier release
import { api } from '@das/contracts';
import { createTestFolder } from '@das/testing/folder';
import { addDasToPath } from '../support/das-on-path.js';
import { clusterForTests, userHome, writeFiles } from '../support/harness.js';
import { poolJobProject } from './pool-job-programs.js';
import { Project } from './project.js';

// With one slot, a second worker can only mean a second worker key.
const running = clusterForTests({ nodes: 1, slots: 1, split: false });
const project = new Project(createTestFolder());

async function run(...words: string[]): Promise<unknown> {
  const env = { ...userHome, DAS_HOME: running.home, PATH: addDasToPath(project.folder) };
  return JSON.parse(await project.run(['node', ...words], env));
}

beforeAll(async () => {
  await project.install();
  await writeFiles(project.folder, poolJobProject);
  project.link('@opentelemetry');
});

describe('`Pool.submit`', () => {
  it('uses one worker for the calls and jobs of all replicas, and returns the results of a serial loop', async () => {
    expect(await run('sharing.js')).toEqual({ workers: 1, closed: 'AbortError: the pool is closed' });
  });

  it('continues without its program, and gives another process the same values', async () => {
    const ids = (await run('submit-and-exit.js')) as [string, string];
    // In an ordinary job, data that looks like an envelope stays data.
    expect(await run('read-by-id.js', ...ids)).toEqual([{ $value: { text: expect.stringContaining('Date') } }]);
    expect((await running.node(1).results(ids[0])).trim().split('\n').at(-1)).toBe('{"plain":[1]}');
  });

  it('reports an exception as the failure of its item, without the values of `env`', async () => {
    const { id, ...outcomes } = (await run('failures.js')) as { id: string };
    const data = { $error: { item: 0, message: 'only data' } };
    expect(outcomes).toEqual({
      outcomes: [data, 1, 2, 'RangeError', 4, 5, 6, 'RangeError'],
      before: [data, 1, 2],
      stop: expect.stringMatching(/^ItemError: item 4 failed: RangeError: cannot reach \*+$/),
      strict: expect.stringMatching(/^JobError: .*cannot reach/),
    });
    const stored = await running.node(1).text(api.listFailures, { job: id });
    expect(stored).toContain('cannot reach');
    expect(stored).not.toContain('hunter2');
  });

  it('fails at once without a sandbox, with an option of the pool, or with a module that does not load', async () => {
    expect(await run('refusals.js')).toEqual({
      workspace: expect.stringMatching(/^TypeError: .*sandbox: true.*network: true and env:/),
      option: expect.stringMatching(/^TypeError: submit has no option network/),
      load: expect.stringMatching(/^JobError: .*no database/),
      failedItems: 1,
      ofFunction: '8',
    });
  });

  it('sends a large cursor, and leaves neither a job nor its key if the cursor fails', async () => {
    expect(await run('cursors.js')).toEqual({ broken: 'Error: the cursor is closed', isSame: true, results: 1_000 });
  });

  it('is ready, names the sources of a build in its stacks, and delivers whole log lines', async () => {
    const stack = expect.stringContaining('src/built.ts:42:1');
    expect(await run('diagnostics.js')).toEqual({ status: 'up', stacks: [stack, stack], lines: [[25_000, true, 0]] });
  });

  it('passes batches of any values, and `das.map` waits until a batch is full', async () => {
    expect(await run('batches.js')).toEqual({
      streamed: [3, 3, 3, 3, 3, 3, 1],
      refused: expect.stringMatching(/^TypeError: .*no option batchSize.*Use submit/),
    });
  });

  it('runs each job in the trace of its own caller', async () => {
    expect(await run('traces.js')).toEqual([true, true]);
  });
});
