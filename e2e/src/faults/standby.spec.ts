// @tier release
import { ReplicatedPostgres, queryOnce } from '@das/testing';
import { startLine } from '../support/command-line.js';
import { clusterForTests, needsCluster, until } from '../support/harness.js';

needsCluster();

describe('a job that only the primary has stored', () => {
  let postgres: ReplicatedPostgres;
  beforeAll(async () => {
    postgres = await ReplicatedPostgres.start();
  });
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
    expect(code).toBe(0);
    expect(await queryOnce(postgres.standby.url, 'select id from jobs')).toEqual([{ id }]);
    expect(await running.waitForEnd(id)).toMatchObject({ state: 'succeeded', items: { committed: 3 } });
  });
});
