// @tier release
import { randomBytes } from 'node:crypto';
import { mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { api } from '@das/contracts';
import { useDatabase } from '@das/store-core/maintenance';
import { createTestFolder } from '@das/testing/folder';
import { clusterForTests, until, writeFiles } from '../support/harness.js';
import { Project } from './project.js';

const running = clusterForTests({ nodes: 1, env: { DAS_PYTHON: '/usr/bin/python3' } });
const project = new Project(createTestFolder());
const getEnv = () => ({ DAS_URL: running.node(1).url, DAS_TOKEN: running.cluster.token });

const query = async <Row>(text: string): Promise<Row[]> =>
  (await useDatabase(running.cluster.databaseUrl!, (db) => db.query(text))).rows as Row[];

/** A file above 1 MiB is a separate object of its bundle. */
const largeBytes = 1_500_000;

/** Returns a build in which the source, a large file and a package all tell their version. */
const createBuild = (version: number) => ({
  'node_modules/fonts/package.json': '{}',
  'node_modules/fonts/index.js': "exports.font = require('node:fs').readFileSync(`${__dirname}/font.bin`)[0];",
  'node_modules/fonts/font.bin': Buffer.concat([Buffer.of(version), randomBytes(largeBytes)]),
  'model.bin': Buffer.concat([Buffer.of(version), randomBytes(largeBytes)]),
  'work.js': `import { readFileSync } from 'node:fs';
    import fonts from 'fonts';
    export const tell = () => [${version}, readFileSync('model.bin')[0], fonts.font];`,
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
      console.log(JSON.stringify(await pool.run('tell')));
      while (!existsSync('lost')) await pause(50);
      console.log(JSON.stringify([await pool.run('tell'), await open().run('tell')]));`,
  });
  const temporary = join(project.folder, 'temporary');
  mkdirSync(temporary);
  const program = project.start(['node', 'main.js'], { ...getEnv(), TMPDIR: temporary });
  try {
    await until('the first call has ended', async () => program.stdout().includes('[1,1,1]'));
    expect(readdirSync(temporary)).toEqual([]);
    await writeFiles(project.folder, createBuild(2));
    const [session] = await query<{ id: string; code: string }>('select id, code from jobs');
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
