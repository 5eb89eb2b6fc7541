// @tier release
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { findFreePorts } from '../grpc/clients.js';
import { listBlocks, readPage } from '../pages/page.js';
import { addDasToPath } from '../support/das-on-path.js';
import { clusterForTests, until, userHome, writeFiles } from '../support/harness.js';
import { Project } from './project.js';

needs('bundler-projects');
const waitMs = 400_000;
const running = clusterForTests({ nodes: 1, split: false });
const folder = createTestFolder();
const installed = new Project(join(folder, 'client'));

beforeAll(() => installed.install(), waitMs);

/** The mistake of which the guide warns. */
const routeWithUrl = `
import { connect } from '@das-node/client';
export async function POST() {
  const pool = (await connect()).pool(new URL('../../../workers/squares.ts', import.meta.url), { sandbox: true, env: [] });
  return new Response(await pool.run('square', 7).then(String, String));
}`;

/** Returns the files that a section of the guide shows. The first line of each has its path. */
const readFiles = (section: string): Record<string, string> =>
  Object.fromEntries(
    listBlocks(readPage('docs/guides/integrate/bundlers.md', section)).map(({ code }) => [
      code.slice('// '.length, code.indexOf('\n')),
      code,
    ]),
  );

/** Copies a project of a generator, and follows a section of the guide in it. */
async function createProject(name: string, section: string): Promise<{ project: Project; env: NodeJS.ProcessEnv }> {
  const project = new Project(join(folder, name));
  execFileSync('cp', ['-a', join(process.env['DAS_TEST_BUNDLER_PROJECTS']!, name), project.folder]);
  // npm cannot add a package to the workspace of Nx without a registry.
  execFileSync('cp', ['-a', join(installed.folder, 'node_modules/@das-node'), join(project.folder, 'node_modules')]);
  await writeFiles(project.folder, readFiles(section));
  const PATH = addDasToPath(project.folder);
  const quiet = { NX_DAEMON: 'false', NX_NO_CLOUD: 'true', NEXT_TELEMETRY_DISABLED: '1' };
  return { project, env: { ...userHome, ...quiet, DAS_HOME: running.home, PATH } };
}

/** Runs a server while `check` sends requests to its path `/api`. */
async function serve(
  project: Project,
  command: string,
  env: NodeJS.ProcessEnv,
  check: (request: (method: string, path?: string) => Promise<string>) => Promise<void>,
): Promise<void> {
  const PORT = String(await findFreePorts(1));
  const url = `http://127.0.0.1:${PORT}/api`;
  const { child, ended } = project.start(['setsid', ...command.split(' ')], { ...env, PORT });
  try {
    const isListening = () => fetch(url, { method: 'OPTIONS' }).then(Boolean, () => false);
    await until('the server listens', async () => child.exitCode !== null || (await isListening()), waitMs);
    await check(async (method, path = '') => (await fetch(url + path, { method })).text());
  } finally {
    if (child.exitCode === null) process.kill(-child.pid!, 'SIGKILL');
    await ended;
  }
}

describe('the guide to bundlers', () => {
  it(
    'works in a new workspace of Nx',
    async () => {
      const { project, env } = await createProject('nx', 'Nx');
      await project.run(['npx', 'nx', 'build', 'api'], env);
      await serve(project, 'node dist/apps/api/main.js', env, async (request) => {
        expect(await request('GET')).toBe('{"call":49,"job":[4,9]}');
      });
    },
    waitMs,
  );

  it(
    'works in a new project of Next.js, whose workers get new code when it says so',
    async () => {
      const { project, env } = await createProject('next-app', 'Next.js');
      const products = '{"call":49,"job":[4,9]}';
      const sums = '{"call":14,"job":[4,6]}';
      const useOperator = (operator: string) =>
        writeFiles(project.folder, {
          'workers/multiply.ts': `export const multiply = (a: number, b: number) => a ${operator} b;`,
        });
      await project.run(['npx', 'next', 'build'], env);
      await serve(project, 'npx next start -H 127.0.0.1', env, async (request) => {
        expect(await request('POST')).toBe(products);
        await useOperator('+');
        expect(await request('POST')).toBe(products);
      });
      await serve(project, 'npx next start -H 127.0.0.1', env, async (request) => {
        expect(await request('POST')).toBe(sums);
      });
      await writeFiles(project.folder, { 'app/api/url/route.ts': routeWithUrl });
      await serve(project, 'npx next dev -H 127.0.0.1', env, async (request) => {
        expect(await request('POST')).toBe(sums);
        await useOperator('*');
        expect(await request('POST')).toBe(products);
        expect(await request('POST', '/url')).toMatch(/Turbopack copies .* pathToFileURL/);
      });
    },
    waitMs,
  );
});
