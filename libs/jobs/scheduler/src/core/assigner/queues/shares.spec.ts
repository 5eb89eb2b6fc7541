// @tier ci
import type { JobId } from '@das/kernel';
import { Scenario, createJobRecord } from '../../../testing/assigner.scenario.js';

interface Options {
  readonly concurrency?: number;
  /** The only node that can run the job. */
  readonly node?: string;
}

/** Runs jobs with endless parts of about 1 s on node-1 with 8 slots and on the node `gpu` with one slot. */
class BusyCluster {
  readonly cluster = new Scenario();
  readonly #running: Array<{ readonly attempt: Scenario['plans'][0]['attempts'][0]; readonly endsAt: number }> = [];
  #parts = new Map<JobId, number>();

  constructor() {
    this.join('node-1', 8);
    this.join('gpu', 1);
  }

  join(node: string, slots: number): void {
    this.#start(this.cluster.sendHeartbeat(node, slots));
  }

  add(id: string, priority: number, { node, ...overrides }: Options = {}): void {
    const options = { ...createJobRecord(id, 1).spec.options, priority, itemsPerPart: 1, ...overrides };
    const spec = { options: { ...options, placement: node === undefined ? undefined : { name: [node] } } };
    this.#start(this.cluster.do({ kind: 'jobCreated', record: createJobRecord(id, 1_000_000, { spec }) }));
  }

  /** Runs the jobs for this time. Returns how many parts of each job ended. */
  run(seconds: number): (id: string) => number {
    const end = this.cluster.now + 1_000 * seconds;
    this.#parts = new Map();
    while (this.cluster.now < end) {
      const next = this.#running.sort((a, b) => b.endsAt - a.endsAt).pop()!;
      this.cluster.now = Math.max(this.cluster.now, next.endsAt);
      this.#parts.set(next.attempt.job, (this.#parts.get(next.attempt.job) ?? 0) + 1);
      this.#start(this.cluster.finish(next.attempt, { busyMs: 1_000 }));
    }
    return (id) => this.#parts.get(id as JobId) ?? 0;
  }

  #start({ attempts }: Scenario['plans'][0]): void {
    for (const attempt of attempts) {
      const ms = 1_000 + ((this.#running.length * 37) % 200);
      this.#running.push({ attempt, endsAt: this.cluster.now + ms });
    }
  }
}

describe('two jobs with the priorities 100 and 400 share the slots 1:4', () => {
  it.each<[string, number, number, Options]>([
    ['alone', 0, 100, {}],
    ['beside a job that waits for another node', 1, 100, { node: 'gpu' }],
    ['beside many jobs that wait for another node', 200, 100, { node: 'gpu' }],
    ['beside a job that can use only one slot', 1, 1_000, { concurrency: 1 }],
  ])('%s', (_, others, priority, options) => {
    const busy = new BusyCluster();
    for (let n = 0; n < others; n += 1) busy.add(`other-${n}`, priority, options);
    busy.add('a', 100);
    busy.add('b', 400);
    const parts = busy.run(300);
    expect(parts('b') / parts('a')).toBeCloseTo(4, 0);
  });

  it('while both wait for the same node and other jobs use the other nodes', () => {
    const busy = new BusyCluster();
    busy.add('other', 100);
    busy.add('a', 100, { node: 'gpu' });
    busy.add('b', 400, { node: 'gpu' });
    const parts = busy.run(300);
    expect(parts('b') / parts('a')).toBeCloseTo(4, 0);
  });
});

describe('a new job', () => {
  it('gets its share at once, even if jobs on other nodes have used much more slot time', () => {
    const busy = new BusyCluster();
    busy.add('fast', 1, { node: 'node-1' });
    busy.add('slow', 100, { node: 'gpu' });
    busy.run(300);
    busy.add('new', 100, { node: 'gpu' });
    const parts = busy.run(60);
    expect(parts('new') / parts('slow')).toBeCloseTo(1, 0);
  });
});

describe('a job that waited for its node', () => {
  it('cannot claim the missed time later', () => {
    const busy = new BusyCluster();
    busy.add('other', 100);
    busy.add('away', 100, { node: 'new' });
    busy.run(280);
    busy.join('new', 20);
    const parts = busy.run(300);
    expect(parts('away') / parts('other')).toBeCloseTo(1, 0);
  });
});
