// @tier release
import { clusterForTests, script } from '../support/harness.js';

// A new leader lets no job expire within the timeout for heartbeats.
const running = clusterForTests({ nodes: 1, env: { DAS_HEARTBEAT_TIMEOUT_MS: '5000' } });

it('an idle job is sealed and runs its last steps, and a job without a client is cancelled', async () => {
  const code = script('def map(item): return item\ndef gather(results): return sum(results)');
  const run = (open: object) => running.runJob({ code, input: { open } });
  const [idle, left] = await Promise.all([run({ idleMs: 1_000 }), run({ leaseMs: 1_000 })]);
  expect(idle.state).toBe('succeeded');
  expect([left.state, left.failure?.message]).toEqual(['cancelled', expect.stringContaining('lease')]);
});
