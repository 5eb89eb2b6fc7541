import type { NodeView } from '@das/contracts';
import { parseLines, until, writeFiles } from '../harness.js';
import { type Terminal, machineForTests } from '../pages/machine.js';
import { hasSlurm, startSlurm, stopSlurm } from './slurm-site.js';

const inFullTier = process.env['DAS_TEST_TIER'] === 'full' ? it : it.skip;

/** Each item waits until the file `gate` names its node or `all`, so the test decides when the job can end. */
const gated = `import time, das
def map(n):
    while not any(word in (das.node, 'all') for word in open(das.params['gate']).read().split()):
        if das.cancelled(): return 'cut short'
        time.sleep(0.05)
    return {'n': n, 'node': das.node}
`;

(hasSlurm ? describe : describe.skip)('nodes from Slurm, for an ordinary user (needs Slurm and bubblewrap)', () => {
  let terminal: Terminal;
  afterAll(() => stopSlurm(terminal));
  const openTerminal = machineForTests('DAS_SLOTS=0 DAS_TLS=on das up --detach');
  beforeAll(async () => {
    terminal = openTerminal();
    await writeFiles(terminal.folder, { 'gated.py': gated });
    await run('mkdir shared tmp; DAS_SLOTS=0 DAS_GPUS=none');
    await startSlurm(terminal);
  });

  async function run(line: string): Promise<string> {
    const { code, stdout, stderr } = await terminal.shell(line);
    if (code !== 0) throw new Error(`${line}: ${stdout}${stderr}`);
    return stdout.trim();
  }
  const waitFor = (line: string, pattern: RegExp) =>
    until(`${line} prints ${pattern}`, async () => pattern.test(await run(`sleep 0.5; ${line}`)), 90_000);
  const listWorkers = async (): Promise<NodeView[]> =>
    (JSON.parse(await run('sleep 0.5; das nodes --json')) as { nodes: NodeView[] }).nodes.slice(1);
  const waitForBusyWorkers = (count: number) =>
    until(
      `${count} nodes run items`,
      async () => {
        const busy = (await listWorkers()).filter(({ running }) => running > 0);
        return busy.length === count && busy;
      },
      90_000,
    );
  const addAllocator = async (words: string): Promise<string> => {
    const setup = '--setup "export DAS_ALLOW_READ=$PWD/shared TMPDIR=$PWD/tmp DAS_LABELS=site=test"';
    const line = `das alloc add slurm --json --time-limit 10m --idle-exit 10s ${setup} ${words}`;
    return (JSON.parse(await run(line)) as { id: string }).id;
  };
  const submit = (words: string): Promise<string> =>
    run(`: > shared/gate; das run gated.py --detach --read shared --param gate=$PWD/shared/gate --retries 0 ${words}`);
  const finish = async (job: string) =>
    parseLines<{ n: number; node: string }>(`${await run(`echo all > shared/gate; das results ${job}`)}\n`);
  async function expectNothingLeft(): Promise<void> {
    await waitFor('squeue -h', /^$/);
    expect(await listWorkers()).toEqual([]);
    expect(await run('ls tmp')).toBe('');
  }

  it('starts two nodes for a waiting job, loses nothing if an allocation ends, and lets the nodes leave', async () => {
    const job = await submit('--range 0:6 --items-per-part 1');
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

  it('accepts a job for unknown nodes, and starts an allocation with two machines', async () => {
    const id = await addAllocator('--max 1 --nodes 2');
    const job = await submit('--range 0:2 --items-per-part 1 --label site=test --memory 500M');
    const nodes = await waitForBusyWorkers(2);
    expect(nodes.map(({ name }) => name.split('-')[2])).toEqual(['0', '1']);
    expect(await finish(job)).toHaveLength(2);
    await run(`das alloc remove ${id}; scancel --me`);
    await expectNothingLeft();
  });

  inFullTier('cancels queued allocations at a stop and if nothing waits, and continues after a restart', async () => {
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

  inFullTier(
    'pauses after three failures and says why, and requests no nodes for a job that does not fit them',
    async () => {
      await expect(addAllocator('-- --partition=none')).rejects.toThrow(/Slurm refuses.*invalid partition/i);
      const id = await addAllocator('--backlog 3 --setup "test -e $PWD/repaired || missing-module"');
      const job = await submit('--range 0:1 --gpus 1');
      await waitFor('das alloc list', /paused[^]*missing-module: command not found[^]*paused after 3 failures/);
      await expectNothingLeft();
      await run(`touch repaired; das alloc resume ${id}`);
      await waitFor('das alloc list', new RegExp(`active[^]*its nodes did not take job ${job}`));
      await expectNothingLeft();
      await run(`das cancel ${job}; das alloc remove ${id}`);
    },
  );

  inFullTier('uses an allocation that Slurm has accepted although sbatch has failed', async () => {
    const late = '#!/bin/sh\n/usr/bin/sbatch "$@" || exit\ncase "$*" in *--test-only*) ;; *) exit 1 ;; esac\n';
    await writeFiles(terminal.folder, { 'late.sh': late });
    await run('install -D late.sh late/sbatch; PATH=$PWD/late:$PATH; das down; das up --detach');
    const id = await addAllocator('--max 1');
    expect(await finish(await submit('--range 0:1'))).toHaveLength(1);
    await run(`das alloc remove ${id}; rm late/sbatch; hash -r`);
    await expectNothingLeft();
  });

  inFullTier('drains a node of das join before its time limit, and keeps its running item', async () => {
    const job = await submit('--range 0:2 --items-per-part 1');
    const invite = (role: string) => `$(das node invite --role ${role}) --idle-exit 10s`;
    const start = (words: string) =>
      run(`TMPDIR=$PWD/tmp DAS_ALLOW_READ=$PWD/shared sbatch --time=2 --wrap "srun ${words}"`);
    // The limit comes from Slurm, so the drain begins after 20 s.
    await start(`${invite('control')} --drain-time 100s`);
    const [node] = await waitForBusyWorkers(1);
    expect(await run('das members --wide')).not.toMatch(/^slurm.*election/m);
    await waitFor('das nodes', /^slurm\S+ +alive, drained/m);
    await run(`echo ${node!.name} > shared/gate`);
    await expectNothingLeft();
    await start(invite('worker'));
    expect((await finish(job)).map((result) => result.node === node!.name)).toEqual([true, false]);
    await expectNothingLeft();
  });
});
