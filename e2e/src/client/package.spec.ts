// @tier release
import { once } from 'node:events';
import { cpSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { browserForTests, openPage } from '../support/browser.js';
import { clusterForTests, repository, until, writeFiles } from '../support/harness.js';
import { endless, interrupted, jestProject, mixed, required, types } from './programs.js';
import { Project, readProgram } from './project.js';

const findProgram = (name: string): string => join(repository, 'node_modules/.bin', name);

describe('the package @das-node/client, installed in an empty folder', () => {
  let project: Project;
  let tarball: string;
  const pages = createServer(({ url = '' }, response) => {
    const isScript = url.endsWith('.js');
    response.setHeader('content-type', isScript ? 'text/javascript' : 'text/html');
    response.end(isScript ? readFileSync(join(project.folder, 'node_modules/@das-node/client', url)) : '');
  });
  const getOrigin = (host = '127.0.0.1') => `http://${host}:${(pages.address() as AddressInfo).port}`;
  beforeAll(() => once(pages.listen(0, '127.0.0.1'), 'listening'));
  afterAll(() => void pages.close());

  const running = clusterForTests(() => ({
    nodes: 2,
    sandbox: true,
    detectors: 'real',
    env: { DAS_CORS_ORIGINS: getOrigin() },
  }));
  const getAccess = () => ({ DAS_URL: running.cluster.getNode('node-1').rest, DAS_TOKEN: running.cluster.token });
  const listStates = async (wanted: string) =>
    (await running.node(2).call('GET /v1/jobs', {})).jobs.flatMap(({ name, state }) => (name === wanted ? state : []));

  beforeAll(async () => {
    project = new Project(join(running.home, 'project'));
    tarball = await project.install();
    await writeFiles(project.folder, {
      'types.ts': types,
      'required.cts': required,
      'endless.js': endless,
      ...mixed,
    });
    // No other package is installed, not even the types of Node.js, and the compiler also checks the declarations.
    await project.compile('--strict', '--module', 'nodenext', 'types.ts', 'required.cts');
    project.link('@nestjs', '@nats-io', '@types/node', 'reflect-metadata', 'rxjs', 'sharp');
  });

  it.each(['@das-node/client', '@das-node/client/nest'])('refuses to load %s in an older Node.js', async (entry) => {
    const program = `Object.defineProperty(process.versions, 'node', { value: '24.1.0' }); import('${entry}')`;
    await expect(project.run(['node', '-e', program])).rejects.toThrow(
      /needs Node.js \d+ or newer, but this is 24.1.0/,
    );
  });

  it('works with require, explains a closure, reports failed items, and cancels an aborted job', async () => {
    const hint = expect.stringMatching(/^(hint:|JobError) only the source .* \{ params: \{ outer \} \}/);
    expect((await project.run(['node', 'required.cjs'], getAccess())).trimEnd().split('\n')).toEqual([
      '[ 2, 4 ] []',
      'true item 1 failed: ReferenceError: outer is not defined',
      hint,
      hint,
      expect.stringMatching(/^\[node-\d item 1\] printed 7$/),
      "[ 'fulfilled', 'rejected' ]",
      '0',
      expect.stringMatching(/^ItemError: item 2 failed: .*odd/),
      'enough',
    ]);
    expect(await listStates('aborted')).toEqual(['cancelled']);
  });

  it('passes publint and arethetypeswrong', async () => {
    await project.run([findProgram('publint'), 'run', '--strict', tarball]);
    await project.run([findProgram('attw'), '--no-definitely-typed', tarball]);
  });

  it('gives a program with both import and require one copy of each class and type', async () => {
    await project.compile('--strict', '--module', 'nodenext', '--types', 'node', '--skipLibCheck', 'mixed.ts');
    expect(await project.run(['node', 'mixed.js'])).toBe('true true true\n');
  });

  it('works in Jest with ts-jest, CommonJS and the module resolution node10', async () => {
    await writeFiles(join(project.folder, 'tested'), jestProject);
    project.link('ts-jest', '@swc/jest', '@types/jest');
    await project.run([findProgram('jest'), '--rootDir', 'tested', '--config', 'tested/package.json'], getAccess());
  });

  it('runs its README and its reference, and the NestJS example over REST and over NATS', async () => {
    cpSync(join(repository, 'examples/nest-client'), project.folder, { recursive: true });
    const program = ['sdk/typescript/README.md', 'docs/reference/typescript.md'].map(readProgram).join('\n');
    await writeFiles(project.folder, { 'src/readme.ts': program });
    await project.compile();
    expect(await project.run(['node', 'dist/readme.js'], getAccess())).toBe('1\n4\n9\n');
    const service = project.start(['node', 'dist/main.js'], {
      ...getAccess(),
      NATS_URL: running.cluster.natsUrl,
      PORT: '0',
    });
    try {
      const url = await until(
        'the service listens',
        async () => /listening at (http:[/\d.:]+)/.exec(service.stdout())?.[1],
      );
      const request = (path: string, method = 'GET') => fetch(`${url}/primes/${path}`, { method });
      for (const way of ['rest', 'nats']) {
        const { id } = (await (await request(`${way}?blocks=10`, 'POST')).json()) as { id: string };
        expect(await (await request(`${id}/progress`)).text()).toContain(
          'data: {"state":"succeeded","done":10,"failed":0,"total":10}',
        );
        expect(await (await request(id)).json()).toEqual({ primes: 78_498 });
        await until('the end is reported', async () => service.stdout().includes(`job ${id} has ended as succeeded`));
      }
      for (const id of ['j-missing', 'last']) expect((await request(id)).status).toBe(404);
    } finally {
      service.child.kill();
      await service.ended;
    }
  });

  it('continues a map in a new job after its job is sealed, and cancels it when the Nest application closes', async () => {
    await writeFiles(project.folder, { 'interrupted.js': interrupted });
    const printed = await project.run(['node', 'interrupted.js', running.node(1).url, running.cluster.token]);
    expect(printed).toBe('got a\ngot b\ngot c\nthe client is closed\n');
    expect(await listStates('interrupted')).toEqual(['cancelled', 'succeeded']);
  });

  describe('in Chromium', () => {
    const getBrowser = browserForTests();

    it('works on an allowed origin, and names the setting on another one', async () => {
      const { DAS_URL: url, DAS_TOKEN: token } = getAccess();
      const program = `import('/browser/browser.js').then(async ({ connect }) => {
        const das = await connect(${JSON.stringify({ url, token })});
        const results = await das.run((n) => -n, [1, 2]);
        for await (const square of das.map((n) => n * n, [3, 4])) results.push(square);
        return [...results, await das.job('j-missing').status().catch((error) => error.status)];
      })`;
      const page = await openPage(getBrowser());
      await page.goto(getOrigin());
      expect(await page.evaluate(program)).toEqual([-1, -2, 9, 16, 404]);
      await page.goto(getOrigin('localhost'));
      await expect(page.evaluate(program)).rejects.toThrow(`DAS_CORS_ORIGINS=${getOrigin('localhost')}`);
    });
  });

  it('maps an endless input without a gap while its only known node is killed, and cancels the job at break', async () => {
    const program = project.start(['node', 'endless.js'], getAccess());
    try {
      await until('results arrive', async () => program.stdout() !== '' || program.child.exitCode !== null);
      await running.cluster.getNode('node-1').kill('SIGKILL');
      program.child.kill('SIGUSR2');
      expect(await program.ended).toMatchObject({ code: 0, stderr: expect.stringContaining('switching to') });
    } finally {
      program.child.kill();
    }
    expect(await listStates('endless')).toEqual(['cancelled']);
  });
});
