import { createRng } from './random.js';

describe('a seeded generator', () => {
  it('returns the same numbers for the same seed in every version', () => {
    const next = createRng(1);
    expect(next()).toBe(0.6270739405881613);
    expect(next()).toBe(0.002735721180215478);
    expect(next()).toBe(0.5274470399599522);
  });
});
