// @tier release
import { useDatabase } from '@das/store-core/maintenance';
import { runDas, runDasWith } from '../support/command-line.js';
import { clusterForTests, script } from '../support/harness.js';

// Only node-1 runs a store at the first start. Later, node-2 adds one with another retention.
let secondEnv: Record<string, string> = { DAS_NODE_SERVICES: 'membership,election,job-splitter' };
const running = clusterForTests({
  nodes: 2,
  env: { DAS_INITIAL_CONFIG: 'job-retention=365d election-preempt=off' },
  nodeEnv: (node) => (node === 'node-2' ? secondEnv : {}),
});
const das = (line: string) => runDas(running, running.home, ...line.split(' '));
const changeJob = (id: string, change: string) =>
  useDatabase(running.cluster.databaseUrl!, (db) => db.query(`update jobs set ${change} where id = $1`, [id]));
const submission = { code: script('def map(x): return x'), input: { items: [1] } };

describe('das config', () => {
  it('keeps the retention when a store joins, and lowers it only with a confirmation', async () => {
    await changeJob((await running.runJob(submission)).id, `finished_at = finished_at - ${10 * 86_400_000}`);
    secondEnv = { DAS_INITIAL_CONFIG: 'job-retention=1d' };
    await running.cluster.getNode('node-2').restart();
    expect((await das('config set job-retention 7d')).stderr).toMatch(/delete 1 ended job[^]*--yes/);
    expect((await das('config get job-retention')).stdout).toBe('365d\n');
    expect(await das('config set job-retention 7d --yes')).toMatchObject({ code: 0, stdout: 'job-retention is 7d\n' });
  });

  it('reads a secret from standard input, and never shows it', async () => {
    await runDasWith(running, running.home, ['config', 'set', 'alert-webhook', '-'], {
      input: 'http://127.0.0.1:1/\n',
    });
    expect((await das('config list')).stdout).toMatch(/^alert-webhook +\(hidden\) +none/m);
  });

  it.each([
    ['get retention', 'job-retention'],
    ['set job-retention 8760', 'with its unit'],
    ['set election-voters node-1,nod-2', 'nod-2 cannot vote'],
    ['set election-voters node-1', 'takes effect at the next start'],
  ])('%s says %j', async (line, message) => {
    expect((await das(`config ${line}`)).stderr).toContain(message);
  });
});

it('a stored job with an unknown option blocks no list and no new leader', async () => {
  const { id } = await running.runJob(submission);
  const spec = `replace(spec, '"options":{', '"options":{"colour":1,')`;
  await changeJob(id, `spec = ${spec}, state = 'running', finished_at = null`);
  await running.cluster.getNode((await running.node(1).leader()).leader!).restart();
  expect(await running.runJob(submission)).toMatchObject({ state: 'succeeded' });
  expect((await das('jobs')).stdout).toContain('(unreadable)');
  expect((await das(`job ${id}`)).stdout).toContain('colour');
  expect((await das(`results ${id}`)).stderr).toContain('cannot read job');
  for (const line of ['status', `cancel ${id}`, `job delete ${id} --yes`])
    expect(await das(line)).toMatchObject({ code: 0 });
});
