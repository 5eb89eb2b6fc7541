// @tier release
// An item commits to a SQLite database in WAL mode and never closes it, while the user commits to the same database.
import { needs } from '@das/testing/run';
import { until } from '../support/harness.js';
import { HeldItems, hold } from './held-items.js';
import { installPrograms, removeFuse } from './plain-hosts.js';
import { SshSite } from './site.js';

needs('python', 'sqlite');
const site = new SshSite({ servers: ['mount', 'plain'] });

/** SQLite is killed after its commit, so the row stays in the write-ahead log. */
const script = `sqlite3 $1 "insert into t values ($2, 0)" '.shell kill -9 $PPID' & wait`;
const commitOfUser = "sqlite3 app.db 'insert into t select value, zeroblob(3000) from generate_series(101, 115)'";
const check = "sqlite3 app.db 'pragma integrity_check' 'select count(*), sum(n) from t' 2>&1";
const note = 'uses the database app.db';

const setUp = (folder: string): string => `mkdir ${folder}; cd ${folder}
sqlite3 app.db 'pragma journal_mode=wal' 'create table t (n, data)' >/dev/null
cat >commit <<'END'
${script}
END`;

beforeAll(async () => {
  await removeFuse(site.getServer('plain'));
  installPrograms(`/proc/${site.getServer('plain').pid}/root`, 'sqlite3');
});

it.each([
  ['a mount', 'mount', ''],
  ['a transfer folder', 'plain', '--host-programs'],
])(
  'leaves the database of a serial loop, although an item has committed in %s',
  async (_, name, flags) => {
    const { laptop } = site;
    const host = site.getServer(name);
    const loop = 'for n in 1 2; do sh commit app.db $n; done';
    const expected = await laptop.run(`${setUp(`serial-${name}`)}\n${commitOfUser}; ${loop}; ${check}`);
    const held = new HeldItems([laptop, host]);
    // The host commits before the user, and the laptop after the user.
    const commit = 'sh commit app.db {};';
    const command = `if [ $DAS_NODE = ${name} ]; then ${commit} ${hold} else ${hold} ${commit} fi`;
    const job = laptop.shell(`${setUp(name)}\ndas run ${flags} -S 1/${name} '${command}' ::: 1 2`);
    await held.waitOn(job, laptop, host);

    await laptop.run(`cd ${name}; ${commitOfUser}`);
    held.release(host);
    const findEnd = `test -e ${name}/app.db-wal || das job last | grep -q '${note}'`;
    await until('the part of the host has ended', async () => (await laptop.shell(findEnd)).code === 0);
    const ended = await held.releaseUntil(job);

    expect((await laptop.shell(`cd ${name}; ${check}`)).stdout).toBe(`${expected}\n`);
    expect(ended).toMatchObject({ code: 0, stderr: expect.stringContaining(note) });
  },
  300_000,
);

it('runs no query in a transfer folder while committed rows are in the write-ahead log', async () => {
  const query = (slots: string): string =>
    `das run --host-programs -S ${slots} "sqlite3 {} 'select count(*) from t'" ::: app.db`;
  // The first job leaves the file of the database in the cache of the host, and the commit does not change that file.
  expect(await site.laptop.run(`${setUp('query')}\n${query('0/:,1/plain')}`)).toBe('0');

  const ended = await site.laptop.shell(`cd query; sh commit app.db 1; ${query('0/:,1/plain')}`);

  expect(ended).toMatchObject({ stdout: '', stderr: expect.stringContaining('the database app.db is in use') });
  expect(await site.laptop.run(`cd query; sqlite3 app.db 'select count(*) from t'`)).toBe('1');
});

it('does not advise the right to write for a database outside the project', async () => {
  const run = "das run --include ~/data -S 0/:,1/mount 'sh ~/data/commit ~/data/app.db {}' ::: 1";
  const { stderr } = await site.laptop.shell(`${setUp('data')}\nmkdir ~/project; cd ~/project; ${run}`);

  expect(stderr).toContain('app.db-wal');
  expect(stderr).not.toContain(':rw');
});
