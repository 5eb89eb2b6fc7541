// @tier release
import { needs } from '@das/testing/run';
import { until } from '../support/harness.js';
import { SlurmUser } from './slurm-user.js';

needs('slurm');

describe('nodes from Slurm, for an ordinary user (needs Slurm and bubblewrap)', () => {
  const { run, waitFor, listWorkers, waitForBusyWorkers, addAllocator, submit, finish, expectNothingLeft } =
    new SlurmUser();

  it('needs no sandbox on the login node, and runs no code of a submitter there', async () => {
    expect(await run('das nodes --json')).toMatch(/"sandbox": ?"none"/);
    const printed = await run('cat ~/started; python3 ~/restricted.py das doctor; true');
    expect(printed).toMatch(/ok +python:/);
    expect(printed).not.toMatch(/sandbox|bubblewrap|landlock|remote execution:|limits:/i);
    await run('python3 -m venv --without-pip shared/venv');
    expect(await run('das run --sandbox gated.py --range 0:1 --set venv=shared/venv --detach 2>&1; true')).toContain(
      'no sandbox',
    );
  });

  it('cancels queued allocations at a stop and if nothing waits, and continues after a restart', async () => {
    const id = await addAllocator('--backlog 2 -- --partition=closed');
    const job = await submit('--range 0:1');
    await waitFor('squeue -h | wc -l', /^2$/);
    expect(await run('das down > /dev/null; squeue -h')).toBe('');
    await run('das up --detach');
    await waitFor('das alloc list', /queued.*\n.*queued/);
    await run(`das cancel ${job}`);
    await expectNothingLeft();
    await waitFor(`das token list | awk '$3 == "join" { print $4 }' | sort -u`, /^revoked$/);
    await run(`das alloc remove ${id}`);
  });

  it('starts two nodes for a waiting job, loses nothing if an allocation ends, and lets the nodes leave', async () => {
    const job = await submit('--range 0:6 --set items-per-part=1');
    await waitFor(`das job ${job}`, /no node is available/);
    const id = await addAllocator('--max 2 --backlog 2 -- --partition=short');
    const [first, second] = await waitForBusyWorkers(2);
    expect(first).toMatchObject({ name: expect.stringMatching(/^slurm-\d+-0-/), role: 'worker', slots: 1 });
    expect(first!.workerMemoryBytes).toBe(1_200 * 2 ** 20);
    const slurmJob = first!.name.split('-')[1];
    const visible = 'ps -eo args; squeue -o %all; scontrol show job; cat $HOME/.local/state/das/*/log/slurm-*';
    const environments = 'for pid in $(pgrep -f $CLONE); do cat /proc/$pid/environ; done; true';
    const secret = /das_\S+/.exec(await run(`scontrol write batch_script ${slurmJob} -`))![0];
    expect(await run(`${visible}; ${environments}`)).not.toContain(secret.slice(15, 50));

    await run(`scancel ${slurmJob}`);
    await until('the node has left', async () => (await listWorkers()).every(({ name }) => name !== first!.name));
    expect((await waitForBusyWorkers(2)).map(({ name }) => name)).toContain(second!.name);
    const results = await finish(job);
    expect(results.map(({ n }) => n)).toEqual([0, 1, 2, 3, 4, 5]);
    expect(results.map(({ node }) => node)).not.toContain(first!.name);
    await expectNothingLeft();
    expect(await run(`das alloc remove ${id}; cat $HOME/.local/state/das/*/log/slurm-*`)).toMatch(/no work for 10 s/);
  });

  it('lets a workspace job wait for a node, which shares the home and so runs it', async () => {
    const id = await addAllocator('--max 1');
    const line = `WORD=kept das run --range 0:1 --command 'echo $WORD {} $DAS_NODE > written'`;
    expect(await run(`${line} > /dev/null; cat written`)).toMatch(/^kept 0 slurm-/);
    await run(`das alloc remove ${id}`);
    await expectNothingLeft();
  });

  it('accepts a job for unknown nodes, and starts an allocation with two machines', async () => {
    const id = await addAllocator('--max 1 --nodes 2');
    const job = await submit('--range 0:2 --set items-per-part=1 --label site=test --memory 500M');
    const nodes = await waitForBusyWorkers(2);
    expect(nodes.map(({ name }) => name.split('-')[2])).toEqual(['0', '1']);
    expect(await finish(job)).toHaveLength(2);
    await run(`das alloc remove ${id}; scancel --me`);
    await expectNothingLeft();
  });

  it('drains a node of das join before its time limit, and keeps its running item', async () => {
    const job = await submit('--range 0:2 --set items-per-part=1');
    const invite = (role: string) => `$(das node invite --role ${role} | sed 's/das join/srun &/') --idle-exit 10s`;
    const start = (words: string) =>
      run(`TMPDIR=$PWD/tmp DAS_ALLOW_READ=$PWD/shared sbatch --time=2 --wrap "${words}"`);
    // The limit comes from Slurm, so the drain begins after 20 s.
    await start(`${invite('control')} --drain-time 100s`);
    const [node] = await waitForBusyWorkers(1);
    expect(await run('das nodes --wide')).not.toMatch(/^slurm.*election/m);
    await waitFor('das nodes', /^slurm\S+ +alive, drained/m);
    await run(`echo ${node!.name} > shared/gate`);
    await expectNothingLeft();
    await start(invite('worker'));
    expect((await finish(job)).map((result) => result.node === node!.name)).toEqual([true, false]);
    await expectNothingLeft();
  });
});
