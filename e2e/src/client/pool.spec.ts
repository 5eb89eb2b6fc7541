// @tier ci
import { createTestFolder } from '@das/testing/folder';
import { followSteps, listBlocks, listSteps, readPage } from '../pages/page.js';
import { addDasToPath } from '../support/das-on-path.js';
import { clusterForTests, shared, userHome, writeFiles } from '../support/harness.js';
import { differenceProject } from './difference-programs.js';
import { poolProject } from './pool-programs.js';
import { Project, readProgram } from './project.js';

const running = clusterForTests(shared.twoNodes);
const project = new Project(createTestFolder());
const getEnv = () => ({ ...userHome, DAS_HOME: running.home, PATH: addDasToPath(project.folder), MARK: ' set' });

/** Returns what a program prints, and the value of its line of JSON. */
async function run(program: string, env: NodeJS.ProcessEnv = getEnv()): Promise<{ stdout: string; value: unknown }> {
  const stdout = await project.run(['node', program], env);
  return { stdout, value: JSON.parse(stdout.split('\n').find((line) => /^[[{\d]/.test(line))!) };
}

beforeAll(async () => {
  await project.install();
  await writeFiles(project.folder, { ...poolProject, ...differenceProject });
  project.link('@opentelemetry', '@types/node', 'fast-check', 'piscina');
  project.link('@nestjs', 'nestjs-cls', 'reflect-metadata', 'rxjs', 'zod');
});

describe('the installed TypeScript client', () => {
  it('runs its guide on the local cluster, which it finds by itself', async () => {
    const page = 'docs/guides/integrate/typescript.md';
    const [module = '', program = ''] = readProgram(page).split('// main.ts');
    await writeFiles(project.folder, { 'words.ts': module, 'main.ts': program });
    await project.compile('--strict', '--module', 'nodenext', '--types', 'node', 'main.ts');
    const shown = listBlocks(readPage(page)).flatMap(({ language, code }) => (language === 'text' ? code : []));
    expect(await project.run(['node', 'main.js'], getEnv())).toBe(shown.join(''));
  });

  it.each(['docs/coming-from/bullmq.md', 'docs/coming-from/piscina.md'])('prints what %s shows', (page) =>
    followSteps(
      listSteps(readPage(page)),
      project.folder,
      (line) => project.start(['bash', '-c', line], getEnv()).ended,
    ),
  );

  it('runs the calls of a pool with the packages, files and variables of the program, which then just ends', async () => {
    const { stdout, value } = await run('calls.js');
    expect(value).toEqual({
      greeting: 'ADA! set',
      files: ['kept', 'x', 'xxx'],
      error: [true, 'too far', '5', 'inner', true],
      isInverted: true,
      others: [
        300,
        expect.objectContaining({ name: 'CallError' }),
        expect.objectContaining({ name: 'TimeoutError' }),
        4,
      ],
      workers: expect.any(Number),
      unsendable: [
        { name: 'TypeError', message: expect.stringMatching(/^result\.list\[0\] cannot be sent/) },
        { name: 'TypeError', message: expect.stringMatching(/no function "missing"; it has .*greet/) },
      ],
      sum: '3',
    });
    expect((value as { workers: number }).workers).toBeLessThan(10);
    expect(stdout).toContain('greeting ada\n');
  });

  it('returns the same values as Piscina', async () => {
    expect((await run('piscina.js')).value).toBeGreaterThan(400);
  });

  it('runs functions and modules as workspace jobs, and a text only if its call has `sandbox: false`', async () => {
    const { value } = await run('jobs.js');
    expect(value).toMatchObject({
      functions: [[' SET1!'], [' SET2!']],
      modules: [['1!'], ['2!']],
      texts: [[null], [null], [' set']],
      command: 'seta\n',
      cause: ['ItemError', true, 'no 1', true],
    });
    const { detached } = value as { detached: string };
    await writeFiles(project.folder, { gate: '' });
    expect(await running.waitForEnd(detached)).toMatchObject({ state: 'succeeded' });
  });

  it('sends a module to a sandbox without `das`, and names the options for what is missing there', async () => {
    const env = { DAS_URL: running.node(1).url, DAS_TOKEN: running.cluster.token, MARK: ' set' };
    expect((await run('sandbox.js', env)).value).toEqual({
      results: [
        { name: 'WorkspaceError', message: expect.stringMatching(/`das` is not on the PATH\nhint: .*sandbox: true/) },
        'A! unset',
        { name: 'Error', message: expect.stringMatching(/ENOENT.*sandbox.*include/s) },
        'B! set',
        poolProject['.env'],
        { name: 'Error', message: expect.stringMatching(/EROFS.*the option write/s) },
        { name: 'Fail', message: expect.stringContaining("env: ['MARK']") },
      ],
      warnings: [],
    });
  });

  it('starts no worker with a module that has changed since the pool was opened', async () => {
    const refusal = (file: string) => expect.stringContaining(`${file} has changed since this job or pool began`);
    expect((await run('rebuild.js')).value).toEqual([19, refusal('rate.mjs'), 19, refusal('rate.cjs')]);
  });

  it('gives calls all variables, or only those of the option env', async () => {
    expect((await run('secrets.js')).value).toEqual([
      ['redis://:pw@cache', '5', ' set'],
      [null, '5', null],
    ]);
  });

  it('stores the error of a call without the values of `env`, but gives its caller the original', async () => {
    const [inWorkspace, inSandbox, local] = (await run('masked-error.js')).value as unknown[];
    expect(local).toEqual(['TypeError', 'Invalid URL', '//ada:hunter2-hunter2@db']);
    expect({ inWorkspace, inSandbox }).toEqual({ inWorkspace: local, inSandbox: local });
    const { jobs } = await running.node(1).call('GET /v1/jobs', {});
    const sessions = jobs.filter(({ name }) => name === 'masked');
    const stored = await Promise.all(sessions.map(({ id }) => running.node(1).results(id)));
    expect(stored).toEqual([expect.stringContaining('Invalid URL'), expect.stringContaining('Invalid URL')]);
    expect(stored.join()).not.toContain('hunter2');
  });

  it('shares a rate between pools of one name, limits each tenant, and starts a job at a `Date`', async () => {
    const value = (await run('tenants.js')).value as { pacedMs: number; lateMs: number };
    expect(value).toMatchObject({ overlaps: [0, 0], shown: ['acme', 'delay', true], delayWarnings: [] });
    // Six starts at 2/s have five gaps.
    expect(value.pacedMs).toBeGreaterThanOrEqual(2_400);
    expect(value.lateMs).toBeGreaterThanOrEqual(0);
  });

  it('repeats a call that pauses its pool, although it has no retries, and then explains the limit', async () => {
    const message = expect.stringMatching(/Retry: 429\nhint: a call fails after 100 pauses/);
    expect((await run('pauses.js')).value).toEqual({ name: 'CallError', message });
  });

  it('runs each call in the trace of its own caller', async () => {
    expect((await run('traces.js')).value).toEqual([true, true, true]);
  });
});

describe('a worker that would differ from its caller', () => {
  const naming = (text: string): unknown => expect.stringContaining(text);

  it('runs no timer, and fails for an event, a variable in a schema or a tenant', async () => {
    expect((await run('shop-application.js', { ...getEnv(), DRY_RUN: 'true' })).value).toEqual({
      timers: [1, 0],
      event: naming('lacks its listener Mailer.confirm'),
      refund: naming("env: ['DRY_RUN']"),
      tenant: [naming('registerContext('), naming('registerContext(')],
    });
  });

  it('retries a job only with the modules that its finished items had', async () => {
    const refusal = naming('the module rate.js has changed');
    expect((await run('retry-edited.js')).value).toEqual({ refusal, results: [19, 19] });
  });

  it("gets the variables of the application with env: 'all', and its logs hide only the secrets", async () => {
    const variables = { PM2_HOME: '/pm2', STAGE: 'production', DB_PASSWORD: 'swordfish' };
    const { stdout, value } = await run('show-variables.js', { ...getEnv(), ...variables });
    const values = [null, 'production', 'swordfish'];
    const logs = ['shown ***', 'shown production', 'shown undefined'];
    expect(value).toEqual({ named: [null, naming("env: ['STAGE']")], all: { values, logs }, workspace: values });
    expect(stdout.match(/^shown .*/gm)?.sort()).toEqual(logs);
  });
});
