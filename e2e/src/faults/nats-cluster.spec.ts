import { clusterForTests, until } from '../harness.js';
import { NatsTrio } from './nats-trio.js';
import { expectCompleteResult, waitForMidway, work } from './work.js';

const shape = work(400, 0.08);

describe('a NATS cluster with three servers', () => {
  let trio: NatsTrio;
  beforeAll(async () => void (trio = await NatsTrio.start()));
  const running = clusterForTests(() => ({ natsUrl: trio.url, env: { DAS_NATS_TOKEN: trio.token } }));
  afterAll(() => trio?.stop());

  /**
   * Runs a job, and kills a NATS server while the job runs. `choose` returns the name of the server to kill. The server is restarted after
   * the job has ended.
   */
  async function runWithout(choose: (leader: string) => Promise<string>): Promise<void> {
    const rest = running.node(1);
    const leader = await until('a leader is known', async () => (await rest.leader()).leader);
    const job = await rest.submit(shape.submission);
    await waitForMidway(rest, job.id, shape);
    const victim = await choose(leader);
    await trio.kill(victim);
    try {
      await running.waitForEnd(job.id);
      await expectCompleteResult(rest, job.id, shape);
    } finally {
      await trio.restart(victim);
    }
  }

  it("loses no result if the server that the leader's job-splitter uses is killed", async () => {
    await runWithout((leader) => trio.findServer(`${leader}/job-splitter`));
  });
});
