import { parseJobId } from '@das/kernel';
import { Scenario, createJobRecord } from '../../../testing/assigner.scenario.js';
import { listWaiting } from '../conditions/waiting.js';
import { countWantedSlots } from './wanted-slots.js';

const options = { timeoutMs: 10_000, retries: 2, tolerate: 0, priority: 100, buckets: 4, itemsPerPart: 1 };
const count = ({ state, now }: Scenario): number => countWantedSlots(state, listWaiting(state, now, now));

describe('the slots that jobs want', () => {
  it.each([
    ['one for each item, also without a node', 0, {}, 10],
    ['the slots in use, too', 4, {}, 10],
    ['the slots in use, if nothing waits', 16, {}, 10],
    ['at most the concurrency', 2, { concurrency: 3 }, 3],
    ['all slots of wide items', 4, { cpus: 2 }, 20],
  ])('are %s', (_, slots, more, expected) => {
    const cluster = slots === 0 ? new Scenario() : Scenario.withNode(slots);
    expect(count(cluster)).toBe(0);
    cluster.load(createJobRecord('j', 10, { spec: { options: { ...options, ...more } } }));
    expect(count(cluster)).toBe(expected);
  });

  it('are one for each minute of work, if the items are short', () => {
    const cluster = new Scenario();
    cluster.load(createJobRecord('j', 600, { spec: { options } }));
    cluster.state.jobs.get(parseJobId('j'))!.times.msPerItem = 500;
    expect(count(cluster)).toBe(5);
  });

  it('are none for a paused job', () => {
    const cluster = new Scenario();
    cluster.load(createJobRecord('j', 10, { spec: { options, paused: true } }));
    expect(count(cluster)).toBe(0);
  });
});
