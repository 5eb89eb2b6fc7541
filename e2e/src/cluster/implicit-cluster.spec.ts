// @tier release
import { hostname } from 'node:os';
import { join } from 'node:path';
import { findSupervisor, getJoinHome, readHomeRecord, updateHomeRecord } from '@das/cluster-home';
import { createTestFolder } from '@das/testing/folder';
import { type Ended, readJobId, startProcess } from '../support/command-line.js';
import { dasProgram, needsCluster, writeFiles } from '../support/harness.js';
import { countRole } from '../support/processes.js';

needsCluster();

/** The tests share one home, because each first start of a cluster takes seconds. */
describe('commands without a running cluster', () => {
  const folder = createTestFolder();
  const home = join(folder, '.local/state/das', hostname());
  const { PATH, DAS_PG_BIN, DAS_NODE_PROGRAM } = process.env;
  const env = { HOME: folder, PATH, DAS_PG_BIN, DAS_NODE_PROGRAM };
  const das = (line: string): Promise<Ended> =>
    startProcess([process.execPath, dasProgram, ...line.split(' ')], folder, env, '').ended;
  const started = 'note: started a cluster on this machine; it stops after 10 minutes without work';

  beforeAll(() =>
    writeFiles(folder, {
      'square.py': 'def map(n):\n    return n * n\n',
      'wait.py': 'import time\ndef map(n):\n    time.sleep(3600)\n',
    }),
  );
  afterAll(() => das('down'), 90_000);

  it('start none to read the jobs of a new home, to show the status, or with the address of another cluster', async () => {
    for (const line of [
      'jobs',
      'status',
      'env --for-client --if-running',
      '--url http://127.0.0.1:1 run square.py --range 0:3',
    ])
      expect(await das(line)).toMatchObject({ code: 1, stderr: expect.stringContaining('no cluster') });
    expect(await findSupervisor(home)).toBeUndefined();
  });

  it('start none with the variables that `das env` has printed for another home', async () => {
    const url = 'http://127.0.0.1:1';
    const copied = { ...env, DAS_URL: url, DAS_LOCAL_URL: url, DAS_TOKEN: 't'.repeat(43) };
    const words = [process.execPath, dasProgram, 'run', 'square.py', '--range', '0:3'];

    const ended = await startProcess(words, folder, copied, '').ended;

    expect(ended).toMatchObject({ code: 2, stderr: expect.stringContaining('unset DAS_LOCAL_URL') });
    expect(await findSupervisor(home)).toBeUndefined();
  });

  it('share one cluster in the default home if they begin at the same time', async () => {
    const runs = await Promise.all([das('run square.py --range 0:3'), das('run square.py --range 3:5')]);
    expect(runs).toMatchObject([{ stdout: '0\n1\n4\n' }, { stdout: '9\n16\n' }]);
    expect(runs.filter(({ stderr }) => stderr.includes(started))).toHaveLength(1);
    expect(await findSupervisor(home)).toBeDefined();
  });

  it('start no sandbox for workspace jobs', async () => {
    const supervisor = await findSupervisor(home);
    expect(countRole(supervisor!.pid, 'sandbox')).toBe(0);
  });

  it('show the start on a terminal before it ends, and print no line with --quiet', async () => {
    const line = 'run --quiet --resume true ::: a';
    await das(line);
    await das('down');
    const inTerminal = ['script', '-qec', `${process.execPath} ${dasProgram} ${line}`, '/dev/null'];
    const { code, stdout } = await startProcess(inTerminal, folder, env, '').ended;
    expect({ code, stdout }).toEqual({ code: 0, stdout: expect.stringMatching(/^[^\n]*starting a cluster[^\n]*$/) });
  });

  it('start it again to read jobs', async () => {
    const id = readJobId(await das('run square.py --range 0:1'));
    await das('down');
    const { stdout, stderr } = await das('jobs');
    expect({ stdout, stderr }).toEqual({
      stdout: expect.stringMatching(`${id}.*succeeded`),
      stderr: expect.stringContaining(started),
    });
  });

  it('start it again after `das env`, also on another port, and run items locally', async () => {
    const script = `das() { "$NODE" "$DAS" "$@"; }
      eval "$(das env)"
      echo "Authorization: Bearer $DAS_TOKEN" | curl -sSH @- "$DAS_URL/v1/jobs/last/results"
      echo "$NATS_URL"
      das down >&2
      rm "$RECORD"
      das run 'cat {}' ::: square.py`;
    const given = { ...env, NODE: process.execPath, DAS: dasProgram, RECORD: join(home, 'home.json') };
    const { stdout, stderr } = await startProcess(['sh', '-ec', script], folder, given, '').ended;
    expect(stdout).toMatch(/^0\nnats:\/\/127\.0\.0\.1:\d+\ndef map/);
    expect(stderr).toContain('started a cluster on this machine; it runs until `das down`');
    expect(stderr).not.toContain('DAS_');
  });

  it('do not pass their open pipes on to the cluster', async () => {
    await das('down');
    const script = '"$0" "$1" jobs 63>&1 | cat';
    const { ended } = startProcess(['bash', '-c', script, process.execPath, dasProgram], folder, env, '');
    expect(await ended).toMatchObject({ code: 0, stderr: expect.stringContaining(started) });
  });

  it('do not make DAS_TOKEN the token of an existing home', async () => {
    await das('down');
    const { ended } = startProcess([process.execPath, dasProgram, 'jobs'], folder, {
      ...env,
      DAS_TOKEN: 'x'.repeat(20),
    });
    expect((await ended).stderr).toContain('rejected the token from DAS_TOKEN');
  });

  it('leave a busy cluster to das up, which does not restart it', async () => {
    const id = (await das('run wait.py --range 0:1 --detach')).stdout.trim();
    const before = await findSupervisor(home);
    expect(await das('up --nodes 2')).toMatchObject({ code: 2, stderr: expect.stringContaining('require a restart') });
    expect(await das('up')).toMatchObject({ code: 0, stderr: expect.stringContaining('no longer stops') });
    expect(await findSupervisor(home)).toEqual(before);
    expect((await das('up')).stderr).toContain('already runs');
    await das(`cancel ${id}`);
    await das('down');
  });

  it('leave an idle cluster to das up, which restarts it', async () => {
    await das('run square.py --range 0:1');
    const before = await findSupervisor(home);
    expect(await das('up --nodes abc')).toMatchObject({ code: 2 });
    expect(await findSupervisor(home)).toEqual(before);
    expect(await das('up --detach --bind 127.0.0.1')).toMatchObject({ code: 0 });
    expect([undefined, before]).not.toContainEqual(await findSupervisor(home));
    expect((await readHomeRecord(home)).up?.options.bind).toBe('127.0.0.1');
    await das('down');
  });

  it('start none in a home that was last used with --bind, or that has joined a cluster', async () => {
    await updateHomeRecord(home, { up: { options: { bind: '127.0.0.1' }, settings: {} } });
    expect(await das('run square.py --range 0:3')).toMatchObject({ code: 1 });
    await updateHomeRecord(home, { up: undefined });
    await updateHomeRecord(getJoinHome(home), { join: { options: {}, settings: {} } });
    expect(await das('run square.py --range 0:3')).toMatchObject({ code: 1 });
    expect(await findSupervisor(home)).toBeUndefined();
  });
});
