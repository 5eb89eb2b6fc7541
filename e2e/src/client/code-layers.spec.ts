// @tier release
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { api } from '@das/contracts';
import { useDatabase } from '@das/store-core/maintenance';
import { createTestFolder } from '@das/testing/folder';
import { runDas } from '../support/command-line.js';
import { clusterForTests, until, writeFiles } from '../support/harness.js';
import { Project } from './project.js';

const sandboxes: Record<string, string> = { 'node-1': 'bwrap', 'node-2': 'landlock', 'node-3': 'none' };
const running = clusterForTests({
  nodes: 3,
  env: { DAS_PYTHON: '/usr/bin/python3' },
  nodeEnv: (node) => ({ DAS_SANDBOX: sandboxes[node]! }),
});
const project = new Project(createTestFolder());
const getEnv = () => ({ DAS_URL: running.node(1).url, DAS_TOKEN: running.cluster.token });

const query = async <Row>(text: string): Promise<Row[]> =>
  (await useDatabase(running.cluster.databaseUrl!, (db) => db.query(text))).rows as Row[];

/** A file above 1 MiB is a separate object of its bundle. */
const largeBytes = 1_500_000;

/** Returns a build in which the source, a large file and a package all contain their version. */
const createBuild = (version: number) => ({
  'node_modules/fonts/package.json': '{}',
  'node_modules/fonts/index.js': "exports.font = require('node:fs').readFileSync(`${__dirname}/font.bin`)[0];",
  'node_modules/fonts/font.bin': Buffer.concat([Buffer.of(version), randomBytes(largeBytes)]),
  'model.bin': Buffer.concat([Buffer.of(version), randomBytes(largeBytes)]),
  'work.js': `import { readFileSync } from 'node:fs';
    import fonts from 'fonts';
    export const report = () => [${version}, readFileSync('model.bin')[0], fonts.font];`,
});

beforeAll(() => project.install(), 120_000);

it('a pool runs its first version after a rebuild in place, although the cluster has lost its code', async () => {
  await writeFiles(project.folder, {
    ...createBuild(1),
    'main.js': `import { existsSync } from 'node:fs';
      import { setTimeout as pause } from 'node:timers/promises';
      import { connect } from '@das-node/client';
      const das = await connect();
      const open = () => das.pool(new URL('./work.js', import.meta.url), { sandbox: true, include: ['model.bin'] });
      const pool = open();
      console.log(JSON.stringify(await pool.run('report')));
      while (!existsSync('lost')) await pause(50);
      console.log(JSON.stringify([await pool.run('report'), await open().run('report')]));`,
  });
  const temporary = join(project.folder, 'temporary');
  mkdirSync(temporary);
  const program = project.start(['node', 'main.js'], { ...getEnv(), TMPDIR: temporary });
  try {
    await until('the first call has ended', async () => program.stdout().includes('[1,1,1]'));
    expect(readdirSync(temporary)).toEqual([]);
    await writeFiles(project.folder, createBuild(2));
    const [session] = await query<{ id: string; code: string }>('select id, code from jobs where finished_at is null');
    await running.node(1).call(api.cancelJob, { job: session!.id });
    await running.waitForEnd(session!.id);
    await query('delete from objects');
    await expect(running.node(1).call(api.findCode, { digest: session!.code })).rejects.toThrow('not stored');
    await writeFiles(project.folder, { lost: '' });
    expect(await program.ended).toMatchObject({ code: 0, stdout: '[1,1,1]\n[[1,1,1],[2,2,2]]\n' });
  } finally {
    program.child.kill();
  }
}, 240_000);

describe('a project with installed and linked packages', () => {
  const shop = new Project(join(project.folder, 'shop'));
  const store = 'node_modules/.pnpm/pdf@1/node_modules';
  const createSources = (version: number) => ({
    'version.cjs': `module.exports = ${version};`,
    'libs/tax/index.js': `exports.tax = [${version}, require('rate')];`,
  });
  /** `pdf` is linked as pnpm does it, and `tax` as in a workspace. Both need their own version of `rate`. */
  const files = {
    'package.json': '{ "name": "shop", "type": "module" }',
    [`${store}/pdf/package.json`]: '{ "dependencies": { "rate": "1" } }',
    [`${store}/pdf/index.js`]:
      "exports.pdf = [require('node:fs').statSync(`${__dirname}/font.bin`).size, require('rate')];",
    [`${store}/pdf/font.bin`]: randomBytes(largeBytes),
    [`${store}/rate/package.json`]: '{}',
    [`${store}/rate/index.js`]: 'module.exports = 1;',
    'libs/tax/package.json': '{ "dependencies": { "rate": "2" } }',
    'libs/tax/node_modules/rate/package.json': '{}',
    'libs/tax/node_modules/rate/index.js': 'module.exports = 2;',
    // Like app-root-path, which TypeORM uses, this package finds the application from its own real path.
    'node_modules/root/package.json': '{ "type": "module", "exports": "./index.js" }',
    'node_modules/root/index.js': `import { readFileSync } from 'node:fs';
      export const { name } = JSON.parse(readFileSync(new URL('../../package.json', import.meta.url)));`,
    'node_modules/root/small.bin': randomBytes(largeBytes / 3),
    'job.js': `import { pdf } from 'pdf';
      import { tax } from '@shop/tax';
      import { name } from 'root';
      import version from './version.cjs';
      export const map = () => ({ pdf, tax, name, version });`,
    'serial.js': "import { map } from './job.js'; console.log(JSON.stringify(map()));",
    'submit.js': `import { connect } from '@das-node/client';
      const das = await connect();
      for (const node of ${JSON.stringify(Object.keys(sandboxes))}) {
        const options = { sandbox: true, env: [], placement: { name: [node] } };
        console.log((await das.submit(new URL('./job.js', import.meta.url), [1], options)).id);
      }`,
  };

  const countStoredBytes = async (): Promise<number> =>
    (await query<{ bytes: number }>('select coalesce(sum(bytes), 0)::int as bytes from objects'))[0]!.bytes;
  const countUnpackedFonts = (): number =>
    Object.keys(sandboxes)
      .flatMap((node) => ['.', 'large', 'layers'].map((cache) => join(running.home, 'code', node, cache)))
      .flatMap((cache) => readdirSync(cache).map((name) => join(cache, name, 'code/node_modules/pdf/font.bin')))
      .filter((font) => existsSync(font)).length;

  async function readResults(job: string): Promise<string> {
    await running.waitForEnd(job);
    return running.node(1).results(job);
  }

  /** Runs the job in each kind of sandbox, and returns the growth of the stored objects (bytes). */
  async function submitVersion(version: number): Promise<number> {
    await writeFiles(shop.folder, createSources(version));
    const before = await countStoredBytes();
    const jobs = (await shop.run(['node', 'submit.js'], getEnv())).trim().split('\n');
    expect(await Promise.all(jobs.map(readResults))).toEqual(Array(3).fill(await shop.run(['node', 'serial.js'])));
    return (await countStoredBytes()) - before;
  }

  beforeAll(async () => {
    await writeFiles(shop.folder, files);
    mkdirSync(join(shop.folder, 'node_modules/@shop'));
    symlinkSync('../../libs/tax', join(shop.folder, 'node_modules/@shop/tax'));
    symlinkSync('.pnpm/pdf@1/node_modules/pdf', join(shop.folder, 'node_modules/pdf'));
  });

  it('runs as under Node.js, and only its own files are stored and unpacked after a change', async () => {
    expect(await submitVersion(1)).toBeGreaterThan(largeBytes);
    expect(await submitVersion(2)).toBeLessThan(5_000);
    expect(countUnpackedFonts()).toBe(3);
  }, 120_000);

  it('has the same layer with `das run --sandbox`, and with `das retry`', async () => {
    await submitVersion(3);
    await writeFiles(shop.folder, createSources(4));
    const before = await countStoredBytes();
    const expected = { code: 0, stdout: await shop.run(['node', 'serial.js']) };
    expect(await runDas(running, shop.folder, 'run', 'job.js', '--sandbox', '--range', '0:1')).toMatchObject(expected);
    const [last] = await query<{ id: string }>('select id from jobs order by no desc limit 1');
    expect(await runDas(running, shop.folder, 'retry', last!.id, '--all')).toMatchObject(expected);
    expect((await countStoredBytes()) - before).toBeLessThan(5_000);
  }, 120_000);
});
