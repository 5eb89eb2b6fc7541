import { ReplicatedPostgres, queryOnce } from '@das/testing';
import { clusterForTests, until } from '../harness.js';
import { expectCompleteResult, full, waitForMidway, work } from './work.js';

const shape = work(400, 0.08);

const whenFull = full ? describe : describe.skip;

whenFull('a Postgres with a synchronous standby', () => {
  let postgres: ReplicatedPostgres;
  beforeAll(async () => void (postgres = await ReplicatedPostgres.start()));
  const running = clusterForTests(() => ({ databaseUrl: postgres.url }));
  afterAll(() => postgres?.stop());

  const countCommitted = async (url: string, job: string): Promise<number> => {
    const text = `select count(*)::int as parts from parts p join jobs j on j.no = p.job_no where j.id = '${job}'`;
    return (await queryOnce<{ parts: number }>(url, text))[0]!.parts;
  };

  it('completes the job after the primary is killed and the standby is promoted, and loses no committed part', async () => {
    const rest = running.node(2);
    const earlier = await rest.submit({ ...shape.submission, input: { range: [0, 20] } });
    await running.waitForEnd(earlier.id, 2);
    const { term } = await rest.leader();
    const job = await rest.submit(shape.submission);
    await waitForMidway(rest, job.id, shape);
    const before = await countCommitted(postgres.primary.url, job.id);
    await postgres.primary.kill();
    expect(await countCommitted(postgres.standby.url, job.id)).toBeGreaterThanOrEqual(before);
    await postgres.promote();
    await running.waitForEnd(job.id, 2);
    await expectCompleteResult(rest, job.id, shape);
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
