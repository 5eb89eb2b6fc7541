import type { OpenPart } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { Scenario, createJobRecord, openPart } from '../../testing/assigner.scenario.js';

const nodes = Array.from({ length: 5 }, (_, i) => parseNodeId(`node-${i + 1}`));

const openParts = (count: number, assigned: boolean): OpenPart[] =>
  Array.from({ length: count }, (_, i) => {
    const live = [{ attempt: 1, node: nodes[i % nodes.length]! }];
    return openPart('map', i, i + 1, assigned ? { state: 'assigned', lastAttempt: 1, live } : {});
  });

/** The methods that can visit all elements of an array, a set or a map. */
const scans = [
  Symbol.iterator,
  ...'keys values entries forEach filter map flatMap reduce find findIndex some every'.split(' '),
  ...'indexOf includes shift unshift splice slice concat sort toSorted'.split(' '),
];

/** Returns the number of elements that the work can visit. Each scan counts as the size of its collection. Loops over an index do not count. */
function countVisits(work: () => void): number {
  let visits = 0;
  const methods = [Array.prototype, Set.prototype, Map.prototype].flatMap((owner: object) =>
    scans
      .filter((name) => name in owner)
      .map((name) => ({ owner, name, scan: Reflect.get(owner, name) as () => unknown })),
  );
  for (const { owner, name, scan } of methods)
    Reflect.set(owner, name, function (this: { length?: number; size?: number }, ...args: unknown[]): unknown {
      visits += this.length ?? this.size ?? 0;
      return Reflect.apply(scan, this, args);
    });
  try {
    work();
  } finally {
    for (const { owner, name, scan } of methods) Reflect.set(owner, name, scan);
  }
  return visits;
}

const size = 2_000;
/** Linear work visits each element a few times. Quadratic work visits it about `size / 2` times. */
const visitsMax = 20 * size;

/** Loads a job with these open parts, as a new leader does. */
const loadParts = (parts: readonly OpenPart[]): Scenario => {
  const s = new Scenario();
  s.load(createJobRecord('job', parts.length, { cut: parts.length }), {}, parts);
  return s;
};

describe('loading many open parts', () => {
  it.each([
    ['pending', false],
    ['assigned', true],
  ])('visits each part only a few times: %s', (_, assigned) => {
    const parts = openParts(size, assigned);
    expect(countVisits(() => loadParts(parts))).toBeLessThan(visitsMax);
  });

  it('keeps one record for each open part and deletes the records of ended parts', () => {
    const s = loadParts(openParts(1_000, true));
    const job = [...s.state.jobs.values()][0]!;
    const countParts = () => [job.parts.size, job.attempts.count, job.pending.size];
    const onNodes = () => [...s.state.nodes.values()].reduce((sum, { live }) => sum + live.size, 0);
    expect([...countParts(), onNodes()]).toEqual([1_000, 1_000, 0, 1_000]);
    s.do({ kind: 'nodeLost', node: nodes[0]!, reason: 'gone' });
    expect([...countParts(), onNodes()]).toEqual([1_000, 800, 200, 800]);
    for (const { live } of [...job.parts.values()])
      for (const { ref, node } of [...live.values()]) s.finish({ ...ref, node });
    expect([...countParts(), onNodes()]).toEqual([200, 0, 200, 0]);
    expect({
      ending: s.state.outbox.ending,
      resend: s.state.outbox.resend,
      stoppingSize: s.state.stopping.size,
    }).toEqual({ ending: [], resend: [], stoppingSize: 0 });
  });
});

describe('reports of a node that does not own the attempt', () => {
  const record = createJobRecord('job', 1, { cut: 1 });
  const attempt = {
    job: record.spec.job,
    generation: 1,
    part: openParts(1, true)[0]!.part,
    attempt: 1,
    node: nodes[1]!,
  };

  it.each([
    [1, {}, false],
    [1, { outcome: 'abandoned' as const }, false],
    [2, {}, true],
    [2, { ended: true }, true],
  ])('end no part: attempt %i, %j', (number, report, isRead) => {
    const scenario = Scenario.withNode(1);
    scenario.load(record, {}, openParts(1, true));
    scenario.finish({ ...attempt, attempt: number }, report);
    const job = scenario.state.jobs.get(attempt.job);
    expect(job?.parts.get(attempt.part)?.live.get(1)?.node).toBe(nodes[0]);
    expect(job?.reads.reload !== undefined || job?.reads.repairs.size === 1).toBe(isRead);
  });
});
