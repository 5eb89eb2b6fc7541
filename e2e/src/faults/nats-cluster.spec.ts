import { api } from '@das/contracts';
import { clusterForTests, until } from '../harness.js';
import { NatsTrio } from './nats-trio.js';
import { expectCompleteResult, waitForMidway, whenFull, work } from './work.js';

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
  async function runWithout(choose: (leader: string) => Promise<string>): Promise<string> {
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
    return job.id;
  }

  it("loses no result if the server that the leader's job-splitter uses is killed", async () => {
    await runWithout((leader) => trio.findServer(`${leader}/job-splitter`));
  });

  whenFull('loses no result and no event if the leader of the event stream is killed', async () => {
    const { leader, copies } = await trio.findStreamHolders('das-events');
    expect(copies).toBe(3);
    const job = await runWithout(async () => leader);
    const printed = await until('the events of the job are complete', async () => {
      const text = await running.node(2).text(api.followEvents, { job });
      return text.includes('succeeded') ? text : undefined;
    });
    expect(printed).toContain('running');
  });
});
