// @tier release
import { allowGates } from '../support/gate.js';
import { clusterForTests } from '../support/harness.js';
import { NatsTrio } from './nats-trio.js';
import { findRoles, runWithFault } from './work.js';

describe('a NATS cluster with three servers', () => {
  let trio: NatsTrio;
  beforeAll(async () => void (trio = await NatsTrio.start()));
  const running = clusterForTests(() => ({
    natsUrl: trio.url,
    detectors: 'real',
    env: { ...allowGates, DAS_NATS_TOKEN: trio.token },
  }));
  afterAll(() => trio?.stop());

  it("loses no result if the server that the leader's job-splitter uses is killed", async () => {
    const { leader } = await findRoles(running.node(1));
    await runWithFault(running.node(1), async () => trio.kill(await trio.findServer(`${leader}/job-splitter`)));
  });
});
