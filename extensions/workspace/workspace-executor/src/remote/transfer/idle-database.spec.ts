import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeMachines } from '../../testing/machines.js';
import { createTransferHost } from '../../testing/transfer-host.js';

const holder = `import sqlite3, sys
d = sqlite3.connect("app.db")
d.executescript("pragma journal_mode=wal; create table t(a); insert into t values (1); pragma wal_checkpoint(truncate)")
print(flush=True)
sys.stdin.read()`;
const closers: (() => Promise<unknown>)[] = [];

afterEach(() => Promise.all([closeMachines(), ...closers.splice(0).map((close) => close())]));

/** A local program holds `app.db` open, and its write-ahead log is empty. */
async function createHost(statement: string, options = '') {
  const script = `import sqlite3
d = sqlite3.connect("file:app.db${options}", uri=True)
print(d.execute("${statement}").fetchall())
d.commit()
d.close()`;
  const setup = `echo '${script}' >query`;
  const host = await createTransferHost('python3 query {}', { when: 'always', use: 'final', setup });
  const child = spawn('python3', ['-c', holder], { cwd: host.machines.folder });
  closers.push(() => {
    child.stdin.end();
    return once(child, 'exit');
  });
  await once(child.stdout, 'data');
  return host;
}

it.each([
  ['x', ''],
  ['app.db', ''],
  ['x', '?mode=ro'],
])('lets a host read a database that a local program holds open: %s %s', async (item, options) => {
  const host = await createHost('select a from t', options);
  expect(await host.run(item)).toBe('[(1,)]\n');
});

it.each(['x', 'app.db'])('lets no host change such a database: %s', async (item) => {
  const host = await createHost('delete from t');
  const before = host.shell('md5sum app.db*');
  await expect(host.run(item)).rejects.toThrow('app.db');
  expect(host.shell('md5sum app.db*')).toBe(before);
});
