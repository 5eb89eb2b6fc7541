// @tier release
import { ReplicatedPostgres, queryOnce } from '@das/testing';
import { startLine } from '../support/command-line.js';
import { clusterForTests, needsCluster, until } from '../support/harness.js';
import { expectCompleteResult, runWithFault, work } from './work.js';

needsCluster();

describe('a job that only the primary has stored', () => {
  let postgres: ReplicatedPostgres;
  beforeAll(async () => void (postgres = await ReplicatedPostgres.start()));
  const running = clusterForTests(() => ({ nodes: 1, databaseUrl: postgres.url, detectors: 'real' }));
  afterAll(() => postgres?.stop());

  it('is not acknowledged, and das run submits it again after the failover', async () => {
    await postgres.standby.stop();
    const das = startLine(running, running.home, 'seq 3 | das run --detach --command cat');
    await until('the primary shows the job, and das run has received a response', async () => {
      await postgres.interruptCommits('terminate');
      const hasResponse = das.child.exitCode !== null || das.stderr().includes('repeating the submission');
      return hasResponse && (await queryOnce(postgres.primary.url, 'select from jobs')).length === 1;
    });
    await postgres.primary.kill();
    await postgres.standby.restart();
    await postgres.promote();

    const { code, stdout } = await das.ended;
    const id = stdout.trim();
    expect([code, await queryOnce(postgres.standby.url, 'select id from jobs')]).toEqual([0, [{ id }]]);
    expect(await running.waitForEnd(id)).toMatchObject({ state: 'succeeded', items: { committed: 3 } });
  });
});

describe('a Postgres with a synchronous standby', () => {
  let postgres: ReplicatedPostgres;
  beforeAll(async () => void (postgres = await ReplicatedPostgres.start()));
  const running = clusterForTests(() => ({ databaseUrl: postgres.url, detectors: 'real' }));
  afterAll(() => postgres?.stop());

  const countCommitted = async (url: string): Promise<number> =>
    (await queryOnce<{ parts: number }>(url, 'select count(*)::int as parts from parts'))[0]!.parts;

  it('completes the job after the primary is killed and the standby is promoted, and loses no committed part', async () => {
    const rest = running.node(2);
    const earlier = await rest.submit(work(20, 0).submission);
    await running.waitForEnd(earlier.id, 2);
    const { term } = await rest.leader();
    await runWithFault(rest, async (gate) => {
      const before = await countCommitted(postgres.primary.url);
      await postgres.primary.kill();
      gate.open();
      expect(await countCommitted(postgres.standby.url)).toBeGreaterThanOrEqual(before);
      await postgres.promote();
    });
    expect((await rest.results(earlier.id)).split('\n')).toHaveLength(21);
    const after = await until('a leader is known', async () => {
      const now = await rest.leader();
      return now.leader === undefined ? undefined : now;
    });
    expect(after.term).toBeGreaterThanOrEqual(term);
  });

  it('lets a node start with the standby, although the first server of the URL is unavailable', async () => {
    await running.cluster.getNode('node-3').restart();
    const job = await running.node(3).submit(work(40, 0).submission);
    await running.waitForEnd(job.id, 3);
    await expectCompleteResult(running.node(3), job.id, work(40, 0));
  });
});
