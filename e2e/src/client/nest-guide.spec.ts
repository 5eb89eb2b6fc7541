// @tier release
import { execFileSync } from 'node:child_process';
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { type TestPostgres, startTestPostgres } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { findFreePorts } from '../grpc/clients.js';
import { followSteps, listBlocks, listSteps, readPage } from '../pages/page.js';
import type { Ended } from '../support/command-line.js';
import { addDasToPath } from '../support/das-on-path.js';
import { clusterForTests, repository, until, userHome, writeFiles } from '../support/harness.js';
import { Project } from './project.js';

needs('nest-project', 'psql', 'curl');
const waitMs = 300_000;
// Each page continues the application of the previous page.
const guide = [
  readPage('docs/guides/integrate/nestjs.md'),
  readPage('docs/guides/integrate/nestjs-jobs.md'),
  readPage('docs/guides/integrate/nestjs-tenants.md'),
  readPage('docs/guides/integrate/nestjs-production.md'),
  readPage('docs/reference/nats.md', 'NestJS'),
].join('\n');
const running = clusterForTests({ nodes: 1 });
const project = new Project(join(createTestFolder(), 'shop'));
let postgres: TestPostgres;
let env: NodeJS.ProcessEnv;
let application: ReturnType<Project['start']> | undefined;

beforeAll(async () => {
  execFileSync('cp', ['-a', process.env['DAS_TEST_NEST_PROJECT']!, project.folder]);
  await project.addClient();
  project.link('@nestjs/microservices', '@nats-io');
  const PATH = addDasToPath(project.folder);
  env = { ...userHome, DAS_HOME: running.home, PATH, PORT: String(await findFreePorts(1)), NO_COLOR: '1' };
  postgres = await startTestPostgres();
  env['DATABASE_URL'] = (await postgres.freshDatabase()).url;
}, waitMs);
afterAll(() => postgres?.close());

async function stopApplication(): Promise<void> {
  if (application?.child.exitCode === null) process.kill(-application.child.pid!, 'SIGINT');
  await application?.ended;
  application = undefined;
}

/** Vitest gives a test 5 s, which a busy machine can exceed. */
const adaptLine = (line: string): string =>
  line.replace('3000', env['PORT']!).replace('npm test -- ', `npm test -- --testTimeout=${waitMs} `);

/** Runs a line of the guide. `npm start` replaces the running application, and continues as in a second terminal. */
async function runLine(line: string): Promise<Ended> {
  if (!line.endsWith('npm start')) return project.start(['bash', '-c', adaptLine(line)], env).ended;
  await stopApplication();
  const started = (application = project.start(['setsid', 'bash', '-c', line], env));
  const isListening = () => fetch(`http://localhost:${env['PORT']}`).then(Boolean, () => false);
  const isReady = async () => started.stdout().includes('successfully started') && (await isListening());
  await until('the application listens', async () => started.child.exitCode !== null || (await isReady()), waitMs);
  return { code: started.child.exitCode ?? 0, stdout: started.stdout(), stderr: started.stderr() };
}

describe('the guide to NestJS, in a new project from the Nest CLI', () => {
  it(
    'prints what it shows',
    () => followSteps(listSteps(guide), project.folder, runLine).finally(stopApplication),
    2 * waitMs,
  );

  it(
    'passes its test with CommonJS and Jest, after the change that it describes',
    async () => {
      const { code: fileOption } = listBlocks(guide).find(({ code }) => code.startsWith('file: require'))!;
      // The last root module of the guide has no pool, so this test restores the first one.
      const { code: rootModule } = listBlocks(guide).find(({ code }) => code.startsWith('// src/app.module.ts'))!;
      await writeFiles(project.folder, { 'src/app.module.ts': rootModule });
      const names = [
        'app.module.ts',
        ...readdirSync(join(project.folder, 'src/products')).map((name) => `products/${name}`),
      ];
      const convert = (name: string) =>
        readFileSync(join(project.folder, 'src', name), 'utf8')
          .replace(/file: new URL.*\n/, fileOption)
          .replaceAll(".js';", "';");
      const compilerOptions = { rootDir: '.', types: ['jest', 'node'] };
      await writeFiles(join(project.folder, 'commonjs'), {
        ...Object.fromEntries(names.map((name) => [name, convert(name)])),
        'package.json': JSON.stringify({
          jest: { testTimeout: waitMs, cacheDirectory: '<rootDir>/cache', transform: { '\\.ts$': 'ts-jest' } },
        }),
        'tsconfig.json': JSON.stringify({ extends: '../tsconfig.json', compilerOptions }),
      });
      project.link('ts-jest', '@types/jest');

      // The template of the Nest CLI for CommonJS starts Jest in this way.
      const jest = `node --experimental-vm-modules ${repository}/node_modules/jest/bin/jest.js`;
      expect(await runLine(`cd commonjs && DAS_URL=unused DAS_TOKEN=unused ${jest}`)).toMatchObject({
        code: 0,
        stderr: expect.stringMatching(/Tests: +1 passed/),
      });
    },
    waitMs,
  );

  // This test is the last one, because it replaces the root module.
  it(
    'runs the example of the README too',
    () =>
      followSteps(
        listSteps(readPage('README.md', 'Run a NestJS provider on the cluster')),
        project.folder,
        runLine,
      ).finally(stopApplication),
    waitMs,
  );
});
