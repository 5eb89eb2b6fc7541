// @tier release
import { chmodSync, cpSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type TestPostgres, queryOnce, startTestPostgres } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { addDasToPath } from '../support/das-on-path.js';
import { clusterForTests, userHome, writeFiles } from '../support/harness.js';
import { Project } from './project.js';
import { sameProject } from './same-programs.js';

needs('prisma-project');
const exported = createTestFolder();
const running = clusterForTests({ nodes: 1, slots: 1, split: false, env: { DAS_ALLOW_WRITE: exported } });
const project = new Project(createTestFolder());
const waitMs = 300_000;
const surroundings = { TZ: 'America/Chicago', LANG: 'sv_SE.UTF-8', NODE_ENV: 'production' };
const variables = { CURRENCY: 'SEK', MAIL_FROM: 'shop@example.com', REGION: 'north', TRACING: 'on' };
let postgres: TestPostgres;
let url: string;

async function run(...words: string[]): Promise<{ readonly printed: string; readonly outcome: unknown }> {
  const TMPDIR = join(project.folder, '.tmp');
  mkdirSync(TMPDIR, { recursive: true });
  const cluster = { ...userHome, DAS_HOME: running.home, PATH: addDasToPath(project.folder), TMPDIR };
  const env = { ...cluster, ...surroundings, ...variables, DATABASE_URL: url };
  const printed = await project.run(['node', ...words], env);
  return { printed, outcome: JSON.parse(printed.trim().split('\n').at(-1)!) };
}

beforeAll(async () => {
  postgres = await startTestPostgres();
  chmodSync(exported, 0o777);
  ({ url } = await postgres.freshDatabase());
  await queryOnce(
    url,
    `create table orders (id serial primary key, note text);
     create table "Customer" as select id, case when id <= 50 then 'acme' else 'other' end tenant from generate_series(1, 53) id`,
  );
  await project.install();
  await writeFiles(project.folder, sameProject);
  project.link('@nestjs/common', '@nestjs/core', '@nestjs/config', 'nestjs-cls', 'pino', 'reflect-metadata', 'rxjs');
  project.link('typeorm', 'pg', '@mikro-orm/core', '@mikro-orm/postgresql');
  // The engines for other databases would only slow the test down.
  const filter = (path: string): boolean => !/\.map$|\.(cockroachdb|mysql|sqlite|sqlserver)\./.test(path);
  const packages = ['client', 'client-runtime-utils', 'adapter-pg', 'driver-adapter-utils', 'debug'];
  const folders = [...packages.map((name) => `@prisma/${name}`), '.prisma', 'postgres-array'];
  for (const path of ['generated', ...folders.map((name) => `node_modules/${name}`)])
    cpSync(join(process.env['DAS_TEST_PRISMA_PROJECT']!, path), join(project.folder, path), {
      recursive: true,
      filter,
    });
}, waitMs);
afterAll(() => postgres?.close());

const failsWith = (pattern: RegExp) => ({ error: expect.stringMatching(pattern) as unknown });

it(
  'gives a provider the same results in the application, as a call, as a job and with `local: true`',
  async () => {
    const book = (tenant: string, customers: number) => ({
      ...{ day: 3, amount: '1\u00A0234,5', gateway: 'live', note: 'new (stamped)', currency: 'SEK' },
      ...{
        ofPrisma: customers,
        ofOlderPrisma: customers,
        ofMikro: customers,
        lines: [{ level: 30, requestId: `for ${tenant}`, msg: 'booked' }],
      },
    });
    const same = [book('acme', 50), book('other', 3), 'written', 'written'];
    const limited = {
      relative: failsWith(/(EROFS|EACCES).*export\.csv.*the option write:/s),
      sender: failsWith(/reads the environment variable MAIL_FROM, .* env: \['MAIL_FROM'\]/),
      region: failsWith(/reads the environment variable REGION,/),
      refused: 'off',
      unregistered: 'none',
    };
    const expected = { call: { same, limited }, job: { same, limited }, warnings: [] };
    const cluster = await run('dist/main.js', 'cluster', exported);
    expect(cluster.outcome).toEqual(expected);
    expect(cluster.printed).toContain('mode production America/Chicago\n');
    rmSync(join(exported, 'export.csv'));
    expect((await run('dist/main.js', 'loop', exported)).outcome).toEqual({ call: { same }, warnings: [] });
    expect((await run('dist/main.js', 'local', exported)).outcome).toEqual(expected);
  },
  waitMs,
);

it(
  'fails a pool that lacks modules, a writable folder or a variable, although its code catches the error',
  async () => {
    expect((await run('tools/listing.js')).outcome).toEqual({
      refusal: expect.stringContaining('lists the folder plugins, but the sandbox lacks modules'),
      listed: ['tax.js'],
      write: expect.stringMatching(/EACCES.*the option write:/s),
      workspace: expect.stringContaining('reads the environment variable REGION'),
    });
  },
  waitMs,
);

it('starts no cluster with NODE_ENV=production', async () => {
  const env = { HOME: project.folder, PATH: addDasToPath(project.folder), NODE_ENV: 'production' };
  const { code, stderr } = await project.start(['node', 'tools/listing.js'], env).ended;
  expect({ code, stderr }).toEqual({
    code: 1,
    stderr: expect.stringMatching(/NODE_ENV=production forbids starting one.*autoStart: true/s),
  });
});
