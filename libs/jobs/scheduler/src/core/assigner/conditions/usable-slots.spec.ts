import type { StoredOptions } from '@das/contracts';
import { parseNodeId, toEpochMs } from '@das/kernel';
import { Scenario, createJobRecord } from '../../../testing/assigner.scenario.js';
import { collectProgress } from '../progress.js';

const node = parseNodeId('node-1');
const { options: defaults } = createJobRecord('j', 1).spec;
const createJob = (options: Partial<StoredOptions>) =>
  createJobRecord('j', 40, { spec: { options: { ...defaults, ...options } } });
const estimate = ({ state, now }: Scenario) => collectProgress(state, toEpochMs(0), now)[0]?.etaMs;

describe('the slots that a job can use', () => {
  it.each<[Partial<StoredOptions>, number]>([
    [{}, 500 / 4],
    [{ concurrency: 1 }, 500],
    [{ placement: { name: ['node-1'] } }, 500 / 2],
    [{ cpus: 2 }, 500 / 2],
    [{ rate: '1/s' }, 1_050],
  ])('determine the estimate for items of 0.5 s with %j', (options, msPerItem) => {
    const cluster = Scenario.withNode(2);
    cluster.sendHeartbeat('node-2', 2);
    cluster.finish(cluster.load(createJob(options)).attempts[0]!, { items: 1, busyMs: 500 });
    expect(estimate(cluster)).toBe(39 * msPerItem);
  });

  it('do not include a node that has refused the job', () => {
    const cluster = Scenario.withNode(1);
    cluster.sendHeartbeat('node-2', 1);
    const [first, second] = cluster.load(createJob({})).attempts;
    cluster.finish(second!, { outcome: 'abandoned', incompatible: { code: 'VENV_MISSING', message: 'none' } });
    cluster.finish(first!, { items: 1, busyMs: 500 });
    expect(estimate(cluster)).toBe(39 * 500);
  });

  it('determine the size of parts and rests', () => {
    const cluster = Scenario.withNode(8);
    const [first] = cluster.load(createJob({ concurrency: 1 })).attempts;
    const { sends } = cluster.finish(first!, { items: 1, busyMs: 40 });
    expect(sends[0]?.assignments).toMatchObject([{ from: 1, to: 26, timeSlice: { partsMax: 2 } }]);
  });
});

describe('a job with a rate of 1/m', () => {
  it('leaves slots for another job, although its items take a minute with their wait', () => {
    const cluster = Scenario.withNode(4);
    let { attempts } = cluster.load(createJob({ rate: '1/m' }));
    for (const busyMs of [100, 60_000, 61_000, 62_000, 61_000])
      ({ attempts } = cluster.finish(attempts[0]!, { items: 1, busyMs }));
    expect(cluster.load(createJobRecord('other', 100)).attempts).toHaveLength(3);
  });

  it('gets a further slot for each minute that an item runs', () => {
    const cluster = Scenario.withNode(4);
    cluster.load(createJob({ rate: '1/m' }));
    const report = (itemMs: number): number =>
      cluster.sendHeartbeat(
        node,
        4,
        cluster.listAttempts(node).map((one) => ({ ...one, itemMs })),
      ).attempts.length;
    expect([59_000, 65_000, 130_000].map(report)).toEqual([0, 1, 1]);
  });

  it('runs items next to split', () => {
    const record = { ...createJob({ rate: '1/m' }), state: 'splitting' as const, sealed: false };
    expect(Scenario.withNode(4).load(record).attempts).toHaveLength(2);
  });
});
