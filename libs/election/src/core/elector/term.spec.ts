import { Probe, toNodeId } from '../../testing/probe.js';
import { strategies } from '../strategies.js';
import { defaultTimings } from '../timings.js';

it.each([
  ['heartbeat', defaultTimings.heartbeatMs],
  ['renew', defaultTimings.renewEveryMs],
] as const)('a leader moves its timer `%s` to common times, and never delays it', (timer, periodMs) => {
  const probe = new Probe(strategies.lease).advanceTo(2_234);
  const leader = toNodeId('b');
  probe.fireTimer('election');
  probe.feed({ kind: 'termClaimed', above: 0, granted: true, term: 1, leader });
  for (let round = 0; round < 12; round += 1) {
    // A real timer fires a little late.
    probe.advanceTo(probe.state.deadlines[timer]! + 2).fireTimer(timer);
    probe.fireTimer('renew');
    probe.feed({ kind: 'renewed', asked: 1, held: true, term: 1, leader });
    expect(probe.state.deadlines[timer]! - probe.now).toBeGreaterThanOrEqual(0.9 * periodMs);
    expect(probe.state.deadlines[timer]! - probe.now).toBeLessThanOrEqual(periodMs);
  }
  expect(probe.state.deadlines[timer]! % periodMs).toBe(0);
});
