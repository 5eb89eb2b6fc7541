// @tier release
// Local and remote items read and write one SQLite database, while another program of the user does the same.
import { needs } from '@das/testing/run';
import { installPrograms, removeFuse } from './plain-hosts.js';
import { SshSite } from './site.js';

needs('python', 'sqlite');
const site = new SshSite({ servers: ['mount', 'plain'] });

const runs = 20;
const items = 8;

/** Commits a row, and prints the number of rows that were never committed, and of those that were committed before the job. */
const item = `sleep 0.1
sqlite3 -bail $1 '.timeout 60000' "insert into t values ('item', '$2', '$DAS_NODE')" \\
  "select count(*) filter (where kind = 'never'), count(*) filter (where kind = 'before' and id = '\${2%.*}') from t"`;

/**
 * Commits rows until the file `../stop` exists, and prints each of them. It also writes pages that it then rolls back. It closes the database
 * for random times, so that some remote parts can return.
 */
const otherProgram = `
import os, random, sqlite3, sys, time
random.seed(sys.argv[1])
for number in range(2000):
    if os.path.exists('../stop'):
        break
    database = sqlite3.connect('app.db', isolation_level=None, timeout=60)
    database.execute("insert into t values ('other', ?, '')", [f'{sys.argv[1]}.{number}'])
    print(f'{sys.argv[1]}.{number}', flush=True)
    database.executescript("pragma cache_size=1; begin immediate; insert into t values ('never', '', zeroblob(100000))")
    time.sleep(random.random() / 10)
    database.execute('rollback')
    database.close()
    time.sleep(random.choice([0, 0.05, 0.3, 1]))`;

const setUp = (folder: string, mode: string): string => `mkdir -p ${folder}/project; cd ${folder}/project
sqlite3 app.db 'pragma journal_mode=${mode}' 'create table t (kind, id, node)' >/dev/null
cat >item <<'END'
${item}
END
cat >../other.py <<'END'
${otherProgram}
END`;

beforeAll(async () => {
  await removeFuse(site.getServer('plain'));
  installPrograms(`/proc/${site.getServer('plain').pid}/root`, 'sqlite3');
});

describe.each([
  ['mount', ''],
  ['plain', '--host-programs'],
])('with the host "%s"', (host, flags) => {
  const runJob = (slots: string, run: number): string => `
    sqlite3 app.db '.timeout 60000' "insert into t values ('before', '${run}', '')"
    das run ${flags} -S ${slots} 'sh item {1} ${run}.{2}' ::: app.db ::: $(seq ${run === 0 ? 1 : items})`;

  it.each(['delete', 'wal'])(
    'no committed row is missing and no other row appears, with the journal mode %s',
    async (mode) => {
      const { laptop } = site;
      const enter = `cd ${host}-${mode}/project`;
      const query = (sql: string): Promise<string> => laptop.run(`${enter}; sqlite3 app.db "${sql}"`);
      await laptop.run(setUp(`${host}-${mode}`, mode));

      // If nobody else uses the database, the commit of the host returns.
      expect(await laptop.run(`${enter}; ${runJob(`0/:,1/${host}`, 0)}`)).toBe('0|1');
      expect(await query("select node from t where kind = 'item'")).toBe(host);

      for (let run = 1; run <= runs; run += 1) {
        const ended = await laptop.shell(`${enter}; rm -f ../stop; python3 ../other.py ${run} >>../committed &
          ${runJob(`1/:,2/${host}`, run)}
          code=$?; touch ../stop; wait $! && exit $code`);
        expect(ended).toMatchObject({ code: 0, stdout: '0|1\n'.repeat(items) });
        expect(await query('pragma integrity_check')).toBe('ok');
      }

      const total = 1 + runs * items;
      expect(await query("select count(*), count(distinct id) from t where kind = 'item'")).toBe(`${total}|${total}`);
      expect(await query("select id from t where kind = 'other'")).toBe(await laptop.run(`${enter}; cat ../committed`));
    },
    900_000,
  );
});
