import {
  checkSbatchArguments,
  findLogReason,
  formatBatchScript,
  parseQueue,
  readSlurmJob,
  toSlurmEnvironment,
  toSlurmSettings,
} from './slurm.js';

describe('the texts of Slurm', () => {
  it('finds the job only on a compute node', () => {
    const environments = [
      { SLURM_JOB_ID: '7', SLURMD_NODENAME: 'c1' },
      { SLURM_JOB_ID: '7' },
      { SLURMD_NODENAME: 'c' },
    ];
    expect(environments.map(readSlurmJob)).toEqual(['7', undefined, undefined]);
  });

  it.each([
    [{ DAS_SLOTS: '0' }, '8', undefined],
    [{ SLURM_CPUS_ON_NODE: '64', SLURM_MEM_PER_NODE: '4000' }, '8', '3700'],
    [{ SLURM_CPUS_ON_NODE: '6', SLURM_CPUS_PER_TASK: '2', SLURM_MEM_PER_CPU: '200' }, '2', '200'],
    [{ DAS_SLOTS: '3', DAS_MEMORY_MB: '99', SLURM_MEM_PER_NODE: '4000' }, '3', '99'],
  ])('sizes a node with 8 cores for %j', (env, slots, memory) => {
    const { DAS_SLOTS, DAS_MEMORY_MB } = toSlurmSettings('7', env, 8);
    expect({ DAS_SLOTS, DAS_MEMORY_MB }).toEqual({ DAS_SLOTS: slots, DAS_MEMORY_MB: memory });
  });

  it('parses the queue', () => {
    const text = 'Welcome\n1|RUNNING|1-02:03:04|c[1-2]\n2|PENDING|9:58|(Priority)\n3|COMPLETING|UNLIMITED|c1\n';
    expect(parseQueue(text)).toMatchObject([
      { job: '1', isPending: false, leftMs: 93_784_000, detail: 'c[1-2]' },
      { job: '2', isPending: true, leftMs: 598_000 },
      { job: '3', isPending: false, leftMs: undefined },
    ]);
  });

  it('refuses only the options of sbatch that an allocator controls', () => {
    checkSbatchArguments(['--time-min=5', '-p', 'gpu', '--nodelist=c1', '--account=x', '--exclusive'], {
      SBATCH_ACCOUNT: 'x',
    });
    expect(() => checkSbatchArguments([], { SBATCH_CLUSTERS: 'far' })).toThrow('SBATCH_CLUSTERS');
    for (const word of ['-N2', '--nodes', '--time=5', '-J', '--array=1-9', '--requeue'])
      expect(() => checkSbatchArguments([word], {})).toThrow(word);
  });

  it('keeps the settings and secrets of this machine out of an allocation', () => {
    const kept = { PATH: '/bin', SLURM_CONF: 'a', SLURM_CONF_SERVER: 'b' };
    expect(toSlurmEnvironment({ ...kept, DAS_TOKEN: 't', SLURM_JOB_ID: '1', SQUEUE_STATES: 'all' })).toEqual(kept);
  });

  it('passes the invitation on standard input', () => {
    const batch = {
      nodes: 2,
      setup: '',
      program: ['/my node', 'das.js'],
      join: 'das join URL -',
      invitation: 'secret',
    };
    expect(formatBatchScript(batch)).toMatch(/srun --nodes=2 .*'\/my node' das.js.*\n.* - <<'INVITATION'\nsecret\n/);
  });

  it.each([
    ['starting\nerror: no cluster\nsrun: error: exit 1\n', 'no cluster'],
    ['one\nmodule: not found\n\n', 'module: not found'],
    ['', undefined],
  ])('finds the reason in %j', (log, reason) => expect(findLogReason(log)).toBe(reason));
});
