import * as fc from 'fast-check';
import { FairQueue } from './fair-queue.js';

/** Simulates jobs that share some slots. A job has an unlimited number of parts, or a single part. */
class Cluster {
  readonly queue = new FairQueue<string>();
  readonly busyMs = new Map<string, number>();
  now = 0;
  #jobs = new Map<string, { priority: number; order: number; partMs: number; parts: number; running: number }>();
  #running: { readonly job: string; readonly endsAt: number }[] = [];

  constructor(private readonly slots: number) {}

  add(name: string, priority: number, partMs: number, parts = Number.POSITIVE_INFINITY): void {
    this.#jobs.set(name, { priority, order: this.#jobs.size, partMs, parts, running: 0 });
    this.#update(name);
  }

  get next(): string | undefined {
    return this.queue.peek(this.now)?.job;
  }

  /** Fills the free slots. Then the time passes until a part ends. */
  step(): void {
    for (let job = this.next; job !== undefined && this.#running.length < this.slots; job = this.next) {
      this.queue.serve(job);
      const { partMs } = this.#change(job, 1);
      this.busyMs.set(job, (this.busyMs.get(job) ?? 0) + partMs);
      this.#running.push({ job, endsAt: this.now + partMs });
    }
    this.#running.sort((a, b) => b.endsAt - a.endsAt);
    const ended = this.#running.pop();
    if (ended === undefined) return;
    this.now = ended.endsAt;
    this.#change(ended.job, -1);
  }

  #change(name: string, by: 1 | -1) {
    const job = this.#jobs.get(name)!;
    job.running += by;
    if (by === 1) job.parts -= 1;
    this.#update(name);
    return job;
  }

  #update(name: string): void {
    const { parts, running, priority, order } = this.#jobs.get(name)!;
    if (parts === 0 && running === 0) this.queue.delete(name, this.now);
    else this.queue.set(name, { priority, running, order, isWaiting: parts > 0 }, this.now);
  }
}

const slots = fc.integer({ min: 1, max: 12 });
const partMs = fc.integer({ min: 50, max: 1_500 });

describe('the queue of jobs', () => {
  it('divides the slots by priority, for any number of slots and any duration of the parts', () =>
    fc.assert(
      fc.property(slots, fc.tuple(partMs, partMs, partMs), (count, durations) => {
        const cluster = new Cluster(count);
        for (const [n, ms] of durations.entries()) cluster.add(String(2 ** n), 2 ** n, ms);
        while (cluster.now < 100_000) cluster.step();
        for (const [name, busy] of cluster.busyMs) {
          const share = busy / (count * cluster.now);
          expect(Math.abs(share - Number(name) / 7)).toBeLessThan(0.02);
        }
      }),
      { numRuns: 20 },
    ));

  it('gives a job its share while jobs with a higher priority keep arriving', () =>
    fc.assert(
      fc.property(slots, partMs, fc.integer({ min: 2, max: 20 }), (count, ms, priority) => {
        const cluster = new Cluster(count);
        cluster.add('low', 1, ms);
        // There are always more short jobs than slots.
        for (let job = 0; job < 2 * count; job += 1) cluster.add(`first ${job}`, priority, ms, 1);
        const steps = 5 * priority * 2 * count;
        for (let job = 0; job < steps; job += 1) {
          cluster.add(`job ${job}`, priority, ms, 1);
          cluster.step();
        }
        expect(cluster.busyMs.get('low')).toBeGreaterThan(0);
      }),
      { numRuns: 20 },
    ));

  it('gives the next free slot to an urgent job beside a large one', () =>
    fc.assert(
      fc.property(slots, partMs, fc.integer({ min: 0, max: 300 }), (count, ms, steps) => {
        const cluster = new Cluster(count);
        cluster.add('large', 100, ms);
        for (let n = 0; n <= steps; n += 1) cluster.step();
        cluster.add('urgent', 200, 10, 1);
        expect(cluster.next).toBe('urgent');
      }),
    ));
});
