// @tier release
// The store uses the clock of the database, so this test moves all stored times into the past, and waits for a round of the retention.
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { api } from '@das/contracts';
import { useDatabase } from '@das/store-core/maintenance';
import { createTestFolder } from '@das/testing/folder';
import { addDasToPath } from '../support/das-on-path.js';
import { clusterForTests, repository, until, userHome, writeFiles } from '../support/harness.js';
import { Project } from './project.js';

const running = clusterForTests({ nodes: 1, env: { DAS_PYTHON: '/usr/bin/python3' } });
const project = new Project(createTestFolder());

/** A file above 1 MiB is a separate object of its bundle. */
const fontBytes = 1_500_000;

const files = {
  'node_modules/fonts/package.json': '{}',
  'node_modules/fonts/index.js': "exports.font = require('node:fs').readFileSync(`${__dirname}/font.bin`);",
  'node_modules/fonts/font.bin': randomBytes(fontBytes),
  'node_modules/icons/package.json': '{}',
  'node_modules/icons/index.js': "exports.icon = require('node:fs').readFileSync(`${__dirname}/icon.bin`);",
  'node_modules/icons/icon.bin': randomBytes(fontBytes),
  'work.js': `import fonts from 'fonts';
    export const measure = (text) => (console.log('measuring'), fonts.font.length + text.length);`,
  'job.js': "import icons from 'icons'; export const map = (n) => icons.icon.length + n;",
  'main.js': `import { existsSync } from 'node:fs';
    import { setTimeout as pause } from 'node:timers/promises';
    import { connect } from '@das-node/client';
    const das = await connect();
    const pools = [true, false].map((sandbox) => das.pool(new URL('./work.js', import.meta.url), { sandbox, env: [] }));
    const callAll = () => Promise.all(pools.map((pool) => pool.run('measure', 'x'.repeat(200000))));
    const before = await callAll();
    console.log('idle');
    while (!existsSync('expired')) await pause(50);
    console.log(JSON.stringify([before, await callAll()]));`,
  'submit.js': `import { connect } from '@das-node/client';
    const das = await connect();
    console.log((await das.submit(new URL('./job.js', import.meta.url), [1, 2], { sandbox: true, env: [] })).id);`,
  'main.py': `import os, time, das_node
def measure(data):
    print('measuring')
    return len(data)
data = os.urandom(${fontBytes})
clusters = [das_node.Cluster(sandbox=sandbox) for sandbox in (True, False)]
call_all = lambda: [cluster.submit(measure, data).result() for cluster in clusters]
before = call_all()
print('idle', flush=True)
# The client trusts for 15 s that an object still exists, because the cluster keeps it for twice as long.
trusted_until = time.time() + das_node._client.api.objects.TRUSTED_FOR
while not os.path.exists('expired') or time.time() < trusted_until: time.sleep(0.05)
print([before, call_all()])`,
};

const query = async (text: string): Promise<unknown[]> =>
  (await useDatabase(running.cluster.databaseUrl!, (db) => db.query(text))).rows;

/** Two days pass. The clients have renewed their leases during that time, and the log of a job stays for a week. */
async function passTime(): Promise<void> {
  const past = '(extract(epoch from now()) * 1000)::bigint - 2 * 86400000';
  await query(`update jobs set added_at = ${past}`);
  await query(`update jobs set finished_at = ${past}, touched_at = ${past} where finished_at is not null`);
  for (const table of ['objects', 'blobs']) await query(`update ${table} set touched_at = ${past}`);
}

it('idle pools and a waiting job work after the retention has deleted all expired data', async () => {
  await project.install();
  await writeFiles(project.folder, files);
  const python = { PYTHONPATH: join(repository, 'sdk/python/src'), PYTHONDONTWRITEBYTECODE: '1' };
  const env = { ...userHome, ...python, DAS_HOME: running.home, PATH: addDasToPath(project.folder) };
  const programs = [project.start(['node', 'main.js'], env), project.start(['/usr/bin/python3', 'main.py'], env)];
  try {
    await until('the pools are idle', async () => programs.every((program) => program.stdout().includes('idle')));
    await running.node(1).call(api.drainNode, { node: 'node-1' });
    const job = (await project.run(['node', 'submit.js'], env)).trim();
    const sessions = await query(`select distinct code from jobs where spec like '%"bundle"%' and id <> '${job}'`);
    const unneeded = `select from objects where bytes >= 200000 and files is null and sha256 not in (
      select sha256 from job_objects join jobs on no = job_no where id = '${job}')`;
    await until(
      'the retention has deleted the data of the pools',
      async () => {
        await passTime();
        return (await query(`${unneeded} union all select from outputs`)).length === 0;
      },
      300_000,
    );
    const offered = await Promise.allSettled(
      (sessions as { code: string }[]).map(({ code }) => running.node(1).call(api.findCode, { digest: code })),
    );
    // Only the bundle with the font lacks an object.
    expect(offered.filter(({ status }) => status === 'rejected')).toHaveLength(1);

    await running.node(1).call(api.resumeNode, { node: 'node-1' });
    await writeFiles(project.folder, { expired: '' });
    const lastLines = await Promise.all(
      programs.map(async ({ ended }) => {
        const { code, stdout, stderr } = await ended;
        return code === 0 ? (JSON.parse(/^\[.*/m.exec(stdout)![0]) as unknown) : stderr;
      }),
    );
    const twice = (size: number) => Array.from({ length: 2 }, () => [size, size]);
    expect(lastLines).toEqual([twice(fontBytes + 200_000), twice(fontBytes)]);
    await running.waitForEnd(job);
    expect(await running.node(1).results(job)).toBe(`${fontBytes + 1}\n${fontBytes + 2}\n`);
  } finally {
    for (const { child } of programs) child.kill();
  }
}, 420_000);
