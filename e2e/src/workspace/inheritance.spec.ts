// @tier release
import { hostname } from 'node:os';
import { basename, join } from 'node:path';
import { findSupervisor } from '@das/cluster-home';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { startProcess } from '../support/command-line.js';
import { needsCluster, patientDetectors, repository, writeFiles } from '../support/harness.js';
import { until } from '../support/until.js';

needsCluster();

const folder = createTestFolder();
const { PATH, DAS_PG_BIN } = process.env;
const env = {
  ...patientDetectors,
  DAS_PG_BIN,
  HOME: folder,
  PATH: `${folder}/installed:${PATH}`,
  PYTHONPATH: join(repository, 'sdk/python/src'),
  PYTHONDONTWRITEBYTECODE: '1',
  CLONE: repository,
};
const start = (line: string) => startProcess(['bash', '-c', line], folder, env);
const run = (line: string) => start(line).ended;
const findCluster = () => findSupervisor(join(folder, '.local/state/das', hostname()));
const printNice = "das run 'nice; : {}' ::: 1";

/** Prints a line `name: value` for each attribute of fork(2) and execve(2) that has one. */
const report = String.raw`
grep -E '^(Umask|[UG]id|Groups|Sig(Blk|Ign)|Cap|NoNewPrivs|Seccomp|Specul|Cpus_|Mems_|THP|NSsid|NSpgid)' /proc/self/status
sed -E '1d; s/  +/:/' /proc/self/limits
for name in personality oom_score_adj coredump_filter timerslack_ns loginuid attr/current cgroup; do
  echo $name: $(cat /proc/self/$name 2>&1)
done
for link in /proc/self/ns/* /proc/self/cwd /proc/self/root; do echo $link: $(readlink $link); done
echo nice: $(nice)
echo ionice: $(ionice)
echo policy: $(cut -d' ' -f40,41 /proc/self/stat)
`;

/** The differences in docs/reference/jobs.md that the report shows. */
const documented = ['NSsid', 'NSpgid', 'cgroup', 'oom_score_adj', 'Max file locks'];
const listAttributes = (text: string): string[] =>
  text
    .split('\n')
    .filter((line) => line !== '' && !documented.includes(line.split(':')[0]!))
    // In glibc, posix_spawn ignores the two signals that are reserved for threads.
    .map((line) => line.replace(/^(SigIgn:\t0{7})18/, (_, head: string) => `${head}00`));

const install = (name: string): string => `mkdir -p ${name}/dist; cp "$CLONE"/{das,package.json} ${name}
  (cd "$CLONE/dist"; xargs cp --parents -t ~/${name}/dist < files)
  ln -s "$CLONE"/{apps,libs,extensions,sdk,node_modules} ${name}`;

beforeAll(async () => {
  await writeFiles(folder, {
    report,
    'job.py': `import subprocess
def map(item):
    subprocess.run('bash report > found', shell=True)`,
    'job.mjs': `import { execSync } from 'node:child_process';
export const map = () => execSync('bash report > found').length;`,
    'pool.py': `import das_node, job
with das_node.Executor(1) as pool:
    pool.submit(job.map, 0).result()`,
  });
  expect(await run(`${install('installed')}; ${printNice}`)).toMatchObject({ code: 0 });
});
afterAll(() => run('das down'), 90_000);

describe('a local item inherits what a child of the shell does', () => {
  const changes = `umask 027; ulimit -S -n 321 -s 4000 -i 999 -q 9999 -m 99999; ulimit -f 999999; trap '' HUP USR1 PIPE
    renice 17 $$; ionice -c2 -n6 -p $$; chrt -b -p 0 $$; taskset -pc $(cut -d' ' -f39 /proc/$$/stat) $$`;
  const inPython = "python3 -c 'import job; job.map(0)'";
  const command = "das run 'bash {} > found' ::: report";
  const failing = "das run 'test -e again && bash {} > found' ::: report; touch again";

  it.each([
    ['a command', changes, 'bash report > found', command],
    ['the next command', ':', 'bash report > found', command],
    ['a retry', `${failing}; ${changes}`, 'bash report > found', 'das retry last'],
    ['das exec', changes, 'bash report > found', 'das exec bash report > found'],
    ['a Python script', changes, inPython, 'das run job.py --range 0:1'],
    ['JavaScript', changes, `node -e 'import("./job.mjs").then((job) => job.map())'`, 'das run job.mjs --range 0:1'],
    ['a Python pool', changes, inPython, 'python3 pool.py'],
  ])('in %s', async (_, prepare, direct, withDas) => {
    const before = await findCluster();
    const line = `{ ${prepare}; ${direct}; mv found wanted; ${withDas}; } >&2; cat wanted; echo ===; cat found`;
    const [wanted = [], found] = (await run(line)).stdout.split('===').map(listAttributes);
    expect(wanted.length).toBeGreaterThan(40);
    expect(found).toEqual(wanted);
    expect(await findCluster()).toEqual(before);
  });

  it('after a Python program has changed its own priority', async () => {
    const line = `{ cat pool.py; echo; echo 'import os; os.nice(40)'; cat pool.py; } | python3; grep ^nice found`;
    expect((await run(line)).stdout).toBe('nice: 19\n');
  });
});

it('das run leaves a pipe blocking for its other writers', async () => {
  const item = 'echo > begun; cat done; : {}';
  const line = `mkfifo begun done
    { das run '${item}' ::: 1 2>&1 & read < begun; grep flags /proc/self/fdinfo/1; : > done; wait; } | grep ^flags`;
  expect((await run(line)).stdout).toBe('flags:\t01\n');
});

describe('a cluster that cannot give an attribute', () => {
  const startNicely = `das down; nice -n 40 ${printNice}`;
  const noted = { stdout: '19\n', stderr: expect.stringContaining('items have the nice value of') };

  it('says so while it has a job or an open pool, and restarts when it is idle', async () => {
    const job = (await run(`{ ${startNicely}; } >&2; nice -n 40 das run --detach 'sleep {}' ::: 3600`)).stdout.trim();
    expect(await run(printNice)).toMatchObject(noted);
    await run(`das cancel ${job}`);
    const program =
      'import das_node, signal; pool = das_node.Executor(1); pool.submit(int).result(); print(1); signal.pause()';
    const pool = start(`exec nice -n 40 python3 -uc '${program}'`);
    try {
      await until('the pool is open', async () => pool.stdout() !== '');
      expect(await run(printNice)).toMatchObject(noted);
    } finally {
      pool.child.kill();
      await pool.ended;
    }
    const restarted = await until('the other clients have exited', async () => {
      const ended = await run(printNice);
      return ended.stderr.includes('restarts, because it lacks the nice value') && ended;
    });
    expect(restarted.stdout).toBe((await run('nice')).stdout);
  });

  it('restarts for a personality and for no_new_privs', async () => {
    const confined = 'setarch -R setpriv --no-new-privs';
    const found = await run(`${confined} das run 'bash {}' ::: report`);
    expect(listAttributes(found.stdout)).toEqual(listAttributes((await run(`${confined} bash report`)).stdout));
  });

  it.each([
    ['restarts', 'jobs', { code: 0, stderr: expect.stringContaining('because its installation was removed') }],
    ['says so', 'up --detach', { stdout: '', stderr: expect.stringContaining('a running node was removed') }],
  ])('%s if its installation was removed after das %s', async (_, command, ended) => {
    await run(`das down; ${install('old')}; old/das ${command}; rm -r old`);
    expect(await run('das run job.mjs --range 0:1')).toMatchObject(ended);
  });

  it('loses no file in a mount that only its node has', async () => {
    needs('bubblewrap');
    await run('das down; mkdir project; echo precious > project/input');
    await run('bwrap --dev-bind / / --tmpfs /var/tmp das up --detach');
    const moved = await run(`cd project; das run 'mv {} /var/tmp/${basename(folder)}' ::: input`);
    const found = await run(
      `das down >&2; cat project/input /var/tmp/${basename(folder)}; rm -f /var/tmp/${basename(folder)}`,
    );
    expect({ notes: moved.stderr, content: found.stdout }).toMatchObject({ content: 'precious\n' });
  });

  describe('such as a group', () => {
    needs('root');

    it('restarts when it is idle, and otherwise stops the job', async () => {
      const inGroup = (group: number) => run(`setpriv --groups ${group} das run 'id -G; : {}' ::: 1`);
      await run(`das down; ${printNice}`);
      expect(await inGroup(77)).toMatchObject({ stdout: '0 77\n' });
      await run('setpriv --groups 77 das env');
      const refused = await inGroup(78);
      expect(refused).toMatchObject({ stdout: '', stderr: expect.stringMatching(/other groups.*das down/s) });
      expect(refused.code).not.toBe(0);
    });
  });
});
