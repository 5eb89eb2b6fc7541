import { Evictions, evictionsApartMs } from './evictions.js';

/** Evicts and replaces a worker at each of the times. Returns what each start reports. */
const replace = (evictions: Evictions, binding: string, timesMs: readonly number[]) =>
  timesMs.map((nowMs) => {
    evictions.add(binding, 'memory', nowMs);
    return evictions.addStart(binding, nowMs);
  });

describe('evictions', () => {
  it('are reported once, at the third replacement', () => {
    const causes = replace(new Evictions(), 'a', [1, 2, 3, 4, 5]);
    expect(causes).toEqual([undefined, undefined, 'memory', undefined, undefined]);
  });

  it('are not reported if they are far apart', () => {
    const timesMs = [0, 1, 2, 3].map((n) => n * evictionsApartMs);
    expect(replace(new Evictions(), 'a', timesMs)).not.toContain('memory');
  });

  it('do not count the starts that replace no evicted worker', () => {
    const evictions = new Evictions();
    evictions.add('a', 'count', 0);
    const causes = ['a', 'a', 'a', 'b', 'b', 'b'].map((binding) => evictions.addStart(binding, 1));
    expect(causes).not.toContain('count');
  });

  it('are forgotten for the oldest of very many bindings', () => {
    const evictions = new Evictions();
    replace(evictions, 'a', [1, 2]);
    for (let n = 0; n < 1_000; n++) evictions.add(`other ${n}`, 'count', 3);
    expect(replace(evictions, 'a', [4])).toEqual([undefined]);
  });
});
