// @tier release
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { addDasToPath } from '../support/das-on-path.js';
import { clusterForTests, until, userHome, writeFiles } from '../support/harness.js';
import { Project } from './project.js';

const worker = `
import { WORKER_LOGGER } from '@das-node/client/nest';
import { ConsoleLogger, Logger, Module } from '@nestjs/common';
export class Doubler {
  double(n) {
    new Logger('Doubler').debug('a detail');
    new Logger('Doubler').log('doubling');
    return 2 * n;
  }
}
export class Good {}
const logger = new ConsoleLogger({ json: true, logLevels: ['log'] });
Module({ providers: [Doubler, { provide: WORKER_LOGGER, useValue: logger }] })(Good);
export class Wrong {}
Module({ providers: [{ provide: Doubler, useFactory: () => new Doubler(), inject: ['DATABASE'] }] })(Wrong);`;

const application = `
import { DasModule, getRemoteToken } from '@das-node/client/nest';
import { NestFactory } from '@nestjs/core';
import * as worker from './worker.js';
process.loadEnvFile();
const { root, module = 'Good', ...options } = JSON.parse(process.argv[2]);
const file = new URL('./worker.js', import.meta.url);
const pool = DasModule.registerPool({ file, module: worker[module], providers: [worker.Doubler], env: [], ...options });
try {
  const app = await NestFactory.createApplicationContext({ module: class {}, imports: [DasModule.forRoot(root), pool] }, { abortOnError: false });
  console.log('has started');
  console.log('result', await app.get(getRemoteToken(worker.Doubler)).double(21));
  await app.close();
} catch (error) {
  // Without process.exit, the program ends only if the client has released everything.
  console.log('has failed:', error.message);
  process.exitCode = 1;
}`;

const running = clusterForTests({ nodes: 2, slots: 1, split: false });
const project = new Project(createTestFolder());
let path: string;
const getEnv = (home = running.home) => ({ ...userHome, DAS_HOME: home, PATH: path, NO_COLOR: '1' });
const start = (options: object, home?: string) =>
  project.start(['node', 'main.js', JSON.stringify(options)], getEnv(home));

beforeAll(async () => {
  await project.install();
  project.link('@nestjs', 'reflect-metadata', 'rxjs');
  await writeFiles(project.folder, { 'worker.js': worker, 'main.js': application, '.env': 'DB=pg://localhost/a\n' });
  path = addDasToPath(project.folder);
});

describe('the start of a Nest application', () => {
  it.each([{ sandbox: false }, { sandbox: true }, { sandbox: true, env: ['DB'] }])(
    'starts a worker with the logger of its module, and causes no warning with %j',
    async (options) => {
      const { code, stdout, stderr } = await start(options).ended;
      expect({ code, stderr }).toEqual({ code: 0, stderr: '' });
      expect(stdout).toMatch(/the pool worker.js is ready.*has started.*result 42/s);
      expect(stdout).toMatch(/^\{"level":"log".*"message":"doubling"/m);
      expect(stdout).not.toMatch(/WARN|a detail/);
    },
  );

  it('fails with the error of a wrong module', async () => {
    const { code, stdout } = await start({ module: 'Wrong' }).ended;
    expect({ code, stdout }).toEqual({ code: 1, stdout: expect.stringMatching(/has failed: Nest can't.*DATABASE/s) });
  });

  it('warns and continues if no node takes work', async () => {
    const change = (action: string) =>
      Promise.all(running.cluster.nodes.map(({ name }) => project.run(['das', 'node', action, name], getEnv())));
    await change('drain');
    const program = start({ startMs: 3_000 });
    try {
      await until('the application has started', async () => program.stdout().includes('has started'));
    } finally {
      await change('resume');
    }
    expect(await program.ended).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/WARN.*has no worker after 3 s.*has started.*result 42/s),
    });
  });

  it('starts no cluster with autoStart: false, but uses one that runs', async () => {
    const options = { root: { autoStart: false } };
    const home = join(createTestFolder(), 'home');
    const { code, stdout } = await start(options, home).ended;
    expect({ code, stdout }).toEqual({ code: 1, stdout: expect.stringContaining('autoStart: false forbids') });
    expect(existsSync(home)).toBe(false);
    expect(await start(options).ended).toMatchObject({ code: 0 });
  });
});
