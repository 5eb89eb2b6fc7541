// @tier release
// The six services run without the groups `workspace` and `launcher`, each from its own `main.js`. Only the clients come from the clone.
import { chmodSync, cpSync } from 'node:fs';
import { join } from 'node:path';
import { serviceNames } from '@das/contracts';
import { freePort } from '@das/embedded-servers';
import { type TestPostgres, natsServer, startTestPostgres } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { Project } from '../client/project.js';
import { exampleFolder, listAnswers, rankSerially, readCase } from '../das-quality/cases.js';
import { startStandIn } from '../das-quality/stand-in.js';
import { startProcess } from '../support/command-line.js';
import { parseLines, repository, until, writeFiles } from '../support/harness.js';
import { Rest } from '../support/rest.js';
import { buildStandaloneCopy } from './standalone-copy.js';

needs('postgres', 'python', 'websocket-client');

const nats = natsServer();
const copy = createTestFolder();
const project = new Project(createTestFolder());
const token = 'the-token-of-the-standalone-cluster';
const services: ReturnType<typeof startProcess>[] = [];
let postgres: TestPostgres | undefined;
let url: string;

async function startServices(): Promise<void> {
  postgres = await startTestPostgres();
  const port = await freePort();
  const env = {
    PATH: '/usr/bin:/bin',
    DAS_NODE: 'node-1',
    DAS_HOME: join(copy, 'home'),
    DAS_TOKEN: token,
    DAS_NATS_URL: nats().url,
    DAS_NATS_TOKEN: nats().token,
    DAS_DATABASE_URL: (await postgres.freshDatabase()).url,
    DAS_REST_PORT: String(port),
    DAS_SLOTS: '2',
  };
  for (const name of serviceNames)
    services.push(startProcess([process.execPath, `apps/${name}/dist/main.js`], copy, env));
  url = `http://127.0.0.1:${port}`;
  await until('the node is ready', async () => {
    const stopped = services.find(({ child }) => child.exitCode !== null);
    if (stopped !== undefined) throw new Error(`a service has exited: ${stopped.stderr()}`);
    const nodes = await new Rest(url, token).nodes().catch(() => []);
    return nodes.some(({ slots }) => slots === 2);
  });
}

/** Only the Python of the system is sure to have `websocket-client`. */
function runDas(...words: string[]) {
  const das = [process.execPath, join(repository, 'apps/cli/dist/main.js')];
  return project.start([...das, ...words], { PATH: '/usr/bin:/bin', DAS_URL: url, DAS_TOKEN: token }).ended;
}

beforeAll(async () => {
  // The workers of a node that runs as root have accounts of their own.
  chmodSync(copy, 0o755);
  cpSync(exampleFolder, project.folder, { recursive: true });
  await buildStandaloneCopy(copy);
  await Promise.all([startServices(), project.install()]);
}, 400_000);

afterAll(async () => {
  for (const { child } of services) child.kill();
  await Promise.all(services.map(({ ended }) => ended));
  await postgres?.close();
});

it('runs the DAS job, and ranks its answers as a serial loop does', async () => {
  const { query, stream } = readCase('master', 'all similarities');
  await using server = await startStandIn();
  const params = ['--param', `url=${server.url}`, '--param', `query=${query}`];
  const sandbox = ['--sandbox', '--network', '--include', 'das_query.py', '--include', 'das_router.py'];
  const { stdout, ...ended } = await runDas('run', 'das_quality.py', ...params, ...sandbox);
  expect(ended).toMatchObject({ code: 0 });
  expect(parseLines(stdout)).toEqual(rankSerially(listAnswers([stream])));
});

it('runs a sandboxed pool of the packed client', async () => {
  await writeFiles(project.folder, {
    'square.js': 'export const square = (n) => ({ n, square: n * n });',
    'main.js': `import { connect } from '@das-node/client';
      const das = await connect();
      const pool = das.pool(new URL('./square.js', import.meta.url), { sandbox: true });
      console.log(JSON.stringify(await Promise.all(Array.from({ length: 50 }, (_, n) => pool.run('square', n)))));
      await pool.close();`,
  });
  const printed = await project.run(['node', 'main.js'], { DAS_URL: url, DAS_TOKEN: token });
  expect(JSON.parse(printed)).toEqual(Array.from({ length: 50 }, (_, n) => ({ n, square: n * n })));
});

it('runs a provider of a NestJS application in a sandboxed pool', async () => {
  project.link('@nestjs', 'reflect-metadata', 'rxjs');
  await writeFiles(project.folder, {
    'doubler.js': `import { Module } from '@nestjs/common';
      export class Doubler { double(n) { return 2 * n; } }
      export class DoublerModule {}
      Module({ providers: [Doubler] })(DoublerModule);`,
    'application.js': `import { DasModule, getRemoteToken } from '@das-node/client/nest';
      import { NestFactory } from '@nestjs/core';
      import { Doubler, DoublerModule } from './doubler.js';
      const file = new URL('./doubler.js', import.meta.url);
      const pool = DasModule.registerPool({ file, module: DoublerModule, providers: [Doubler], env: [], sandbox: true });
      const root = { module: class {}, imports: [DasModule.forRoot(), pool] };
      const app = await NestFactory.createApplicationContext(root, { logger: false, abortOnError: false });
      console.log(JSON.stringify(await app.get(getRemoteToken(Doubler)).double(21)));
      await app.close();`,
  });
  const printed = await project.run(['node', 'application.js'], { DAS_URL: url, DAS_TOKEN: token });
  expect(JSON.parse(printed)).toBe(42);
});

it('refuses a field of a workspace job, because no extension claims it', async () => {
  const response = await fetch(`${url}/v1/jobs`, {
    method: 'POST',
    headers: { Authorization: `Bearer ${token}`, 'Content-Type': 'application/json' },
    body: JSON.stringify({ code: { text: 'def map(item): return item' }, input: { items: [1] }, staysLocal: true }),
  });
  expect(await response.json()).toMatchObject({ code: 'REQUEST_INVALID', field: 'staysLocal' });
});

it.each([
  ['command', ['echo', ':::', 'a']],
  ['script', ['das_quality.py', '--param', 'url=http://127.0.0.1:1']],
])('refuses a %s in a workspace, and names the remedy', async (_, words) => {
  const { code, stdout, stderr } = await runDas('run', ...words);
  expect(stderr).toMatch(/runs only sandboxed jobs.*--sandbox/s);
  expect({ hasFailed: code !== 0, stdout }).toEqual({ hasFailed: true, stdout: '' });
});
