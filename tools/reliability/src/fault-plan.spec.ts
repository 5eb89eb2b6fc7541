import { createRng } from '@das/kernel';
import { listFaultKinds } from './faults.js';
import { type PlannedFault, describeFault, planFaults, usualPace } from './fault-plan.js';

const firstName = ({ hits }: PlannedFault): string => hits[0]!.kind.name;
const options = { seed: 7, processes: 'single', count: 20, pace: usualPace } as const;
const seeds = Array.from({ length: 200 }, (_, seed) => seed);

describe('a plan of faults', () => {
  it('is equal for the same seed, and different for other seeds', () => {
    expect(planFaults(options)).toEqual(planFaults(options));
    const texts = seeds.map((seed) =>
      planFaults({ ...options, seed })
        .map(describeFault)
        .join('\n'),
    );
    expect(new Set(texts).size).toBe(seeds.length);
  });

  it.each([3, 4, 5, 20])('with %i faults kills the leader, another node and a server early in every run', (count) => {
    for (const seed of seeds) {
      const early = planFaults({ ...options, seed, count }).slice(0, 5);
      const names = early.map(firstName);
      expect(names).toEqual(expect.arrayContaining(['kill leader', 'kill other node']));
      expect(names.some((name) => name === 'kill Postgres' || name === 'kill NATS')).toBe(true);
    }
  });

  it('repeats a kind of fault only after all others were used', () => {
    const { length } = listFaultKinds('single');
    for (const seed of seeds) {
      const names = planFaults({ ...options, seed, count: length }).map(firstName);
      expect(new Set(names).size).toBe(length);
    }
  });

  it('contains every kind of fault within a few runs', () => {
    for (const processes of ['single', 'split'] as const) {
      const seen = seeds.flatMap((seed) => planFaults({ ...options, seed, processes }).map(firstName));
      expect(new Set(seen)).toEqual(new Set(listFaultKinds(processes).map(({ name }) => name)));
    }
  });

  it('suspends processes for longer than every timeout after which a node is considered lost', () => {
    const hits = seeds.flatMap((seed) => planFaults({ ...options, seed })).flatMap((planned) => planned.hits);
    const pauses = hits.filter(({ kind }) => kind.action === 'pause');
    expect(new Set(pauses.map(({ downMs }) => downMs))).toEqual(new Set([5_000]));
  });

  it('never contains two simultaneous faults of the same kind of target', () => {
    const twos = seeds.flatMap((seed) => planFaults({ ...options, seed })).filter(({ hits }) => hits.length > 1);
    expect(twos.length).toBeGreaterThan(100);
    for (const { hits } of twos) expect(new Set(hits.map(({ kind }) => kind.target.on)).size).toBe(2);
  });
});

it('random numbers are evenly distributed', () => {
  const rng = createRng(1);
  const tenths = Array.from({ length: 10 }, () => 0);
  for (let draw = 0; draw < 10_000; draw += 1) tenths[Math.floor(rng() * 10)]! += 1;
  for (const count of tenths) expect(Math.abs(count - 1_000)).toBeLessThan(150);
});
