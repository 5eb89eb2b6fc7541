// @tier release
import { copyFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { addDasToPath } from '../support/das-on-path.js';
import { clusterForTests, repository, shared, until, userHome, writeFiles } from '../support/harness.js';
import { misbehavingProject } from './misbehaving-programs.js';
import { inPool, listRepeated, readValue } from './misbehaving-outcomes.js';
import { Project } from './project.js';

const running = clusterForTests(shared.twoNodes);
const project = new Project(createTestFolder());
const getEnv = () => ({ ...userHome, DAS_HOME: running.home, PATH: addDasToPath(project.folder) });

beforeAll(async () => {
  await project.install();
  await writeFiles(project.folder, misbehavingProject);
});

/** A sandbox cannot leave the file that lets the second load succeed. */
const { failedLoad: _, ...inSandbox } = inPool;

describe('a module that misbehaves', () => {
  it('harms no other call of a pool, in a workspace or a sandbox', async () => {
    const compare = async (product: string, cases: object) => {
      const stdout = await project.run(['node', 'compare.js', product, ...Object.keys(cases)], getEnv());
      return [readValue(stdout), listRepeated(stdout)];
    };
    const products = Object.entries({ workspace: inPool, sandbox: inSandbox });
    const outcomes = await Promise.all(products.map(([product, cases]) => compare(product, cases)));
    expect(outcomes).toEqual(products.map(([, cases]) => [cases, []]));
  }, 300_000);

  it('loses its worker after an abort only when the other calls of that worker have finished', async () => {
    const program = project.start(['node', 'shared.js'], getEnv());
    await until('both calls run', async () => program.stdout().includes('run 9000'));
    program.child.kill('SIGUSR2');
    const { stdout } = await program.ended;
    expect(readValue(stdout)).toEqual({ isReplaced: true });
    expect(listRepeated(stdout)).toEqual([]);
  });

  it('does not start the aborted calls that wait in the cluster, so a healthy call need not wait for each of them', async () => {
    const stdout = await project.run(['node', 'outage.js'], getEnv());
    expect(readValue(stdout)).toBe('healthy');
    // Two calls start at once. More can start before the nodes know of all aborts, depending on the load of this machine.
    expect(stdout.match(/^hangs/gm)?.length ?? 0).toBeLessThan(50);
  }, 180_000);

  it('repeats a call that was given up only after the end of its worker', async () => {
    const stdout = await project.run(['node', 'given-up.js'], getEnv());
    expect(readValue(stdout)).toEqual({ outcomes: ['rejected', 'fulfilled'], turns: 2 });
  });

  it('releases the results behind a hanging call at its timeout', async () => {
    const stdout = await project.run(['node', 'withheld.js'], getEnv());
    expect(readValue(stdout)).toEqual(['failed', 1, 2, 3, 4, 5]);
    expect(listRepeated(stdout)).toEqual([]);
  });

  it('exceeds a limit in the words of the client', async () => {
    expect(readValue(await project.run(['node', 'limits.js'], getEnv()))).toBe(
      'the call of default failed: needed more than 128 MiB of memory\nhint: raise the option limits.memoryBytes',
    );
  });
});

describe('the options of Node.js', () => {
  // These tests need the real launcher. Outside the clone, it starts no build.
  const bin = createTestFolder();
  beforeAll(() => {
    copyFileSync(join(repository, 'das'), join(bin, 'das'));
    symlinkSync(join(repository, 'dist'), join(bin, 'dist'));
  });
  const getPreloadEnv = () => ({
    ...getEnv(),
    PATH: `${bin}:${process.env['PATH']}`,
    NODE_OPTIONS: `--inspect=0 --require ${project.folder}/preload.cjs`,
  });

  it('reach the workers of a pool, apart from the debugger and the files with variables', async () => {
    const flags = ['-r', './agent.cjs', '--inspect=0', '--env-file', 'settings.txt', '--import', './agent.mjs'];
    const stdout = await project.run(['node', ...flags, 'flags.js'], getPreloadEnv());
    expect(readValue(stdout)).toEqual([['preload', 'required', 'imported'], 'no debugger', []]);
  });

  it('reach the jobs of `das run`, but not `das` itself', async () => {
    const env = getPreloadEnv();
    expect(await project.run(['das', 'run', 'job.js', ':::', 'a'], env)).toContain('preload');
    expect(await project.run(['das', 'run', 'printenv', ':::', 'NODE_OPTIONS'], env)).toBe(`${env.NODE_OPTIONS}\n`);
  });
});
