import { type JobSpec, knownNewOptions } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { Scenario, createHeartbeat, createJobRecord } from '../../testing/assigner.scenario.js';
import { EarlierTimes, workKindsMax } from './tracker/earlier-times.js';

function createJob(id: string, items: number, workerKey?: string, context?: JobSpec['options']['context']) {
  const { options } = createJobRecord(id, items).spec;
  return createJobRecord(id, items, { spec: { workerKey, options: { ...options, context } } });
}

/** Returns the first parts of a job on two slots, after a job whose items took 5 ms. */
function listFirstParts(earlier: ReturnType<typeof createJob>, later: ReturnType<typeof createJob>) {
  const cluster = new Scenario();
  const heartbeat = { ...createHeartbeat(parseNodeId('node-1'), 2, []), newOptions: [...knownNewOptions] };
  cluster.do({ kind: 'heartbeat', heartbeat });
  cluster.finish(cluster.load(earlier).attempts[0]!, { busyMs: 5 });
  return cluster
    .load(later)
    .sends.flatMap(({ assignments }) => assignments.map(({ part, mayEndJob }) => [part, mayEndJob]));
}

describe('the time per item of an earlier job', () => {
  it('gives a small job with the same work one part for each slot, each of which may end the job', () => {
    expect(listFirstParts(createJob('a', 1, 'k'), createJob('b', 10, 'k'))).toEqual([
      ['map:0-5', true],
      ['map:5-10', true],
    ]);
  });

  it.each([
    ['is large', createJob('a', 1, 'k'), createJob('b', 1_000, 'k')],
    ['has another worker key', createJob('a', 1, 'k'), createJob('b', 10, 'other')],
    ['has another context', createJob('a', 1, 'k', { name: 'save' }), createJob('b', 10, 'k', { name: 'render' })],
    ['does not share workers', createJob('a', 1), createJob('b', 10)],
  ])('does not affect a job that %s', (_, earlier, later) => {
    expect(listFirstParts(earlier, later)).toEqual([
      ['map:0-1', undefined],
      ['map:1-3', undefined],
    ]);
  });

  it('is forgotten first if it is the oldest', () => {
    const times = new EarlierTimes();
    const specs = Array.from({ length: workKindsMax + 1 }, (_, n) => createJob('a', 1, `key-${n}`).spec);
    for (const spec of [...specs.slice(0, -1), specs[0]!, specs.at(-1)!]) times.record(spec, 7);
    expect(specs.slice(0, 3).map((spec) => times.find(spec))).toEqual([7, undefined, 7]);
  });
});
