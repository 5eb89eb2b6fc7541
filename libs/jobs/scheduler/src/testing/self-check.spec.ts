import { Scenario, createJobRecord } from './assigner.scenario.js';
import type { AssignerState } from '../core/assigner/state.js';
import type { TrackedJob } from '../core/assigner/tracker/tracked-job.js';
import type { TrackedNode } from '../core/assigner/tracker/tracked-node.js';
import { listInconsistencies } from './self-check.js';

type Damage = (of: { state: AssignerState; job: TrackedJob; node: TrackedNode }) => unknown;

it.each<[string, Damage]>([
  ['liveAttempts is 3 instead of 2', ({ state }) => (state.nodes.liveAttempts += 1)],
  ['liveAttempts of a is 3 instead of 2', ({ job }) => (job.attempts.count += 1)],
  ['liveSlots of a is 3 instead of 2', ({ job }) => (job.attempts.slots += 1)],
  ['retrying of a is 1 instead of 0', ({ job }) => (job.parts.retrying += 1)],
  ['pending of a is 1 instead of 0', ({ job }) => job.pending.push([...job.parts.values()][0]!, 0)],
  ['open of node-1 is 1 instead of 2', ({ node }) => (node.open = 1)],
  ['attempts on nodes is 0 instead of 2', ({ node }) => node.live.clear()],
  ['slots is 2 instead of 3', ({ node }) => Object.assign(node, { slots: 3 })],
  [
    'lost parts with an attempt of a is 1 instead of 0',
    ({ job, node }) => ([...job.parts.values()][0]!.lostOn = node.node),
  ],
  [
    'remote nodes of a is 1 instead of 0',
    ({ job, node }) => job.fits.set(node.node, { kind: 'warmRemote', epoch: '' }),
  ],
])('finds that %s', (text, damage) => {
  const scenario = Scenario.withNode(2);
  scenario.load(createJobRecord('a', 100));
  const { state } = scenario;
  damage({ state, job: [...state.jobs.values()][0]!, node: [...state.nodes.values()][0]! });
  expect(listInconsistencies(state)).toContain(text);
});
