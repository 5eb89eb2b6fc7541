import type { Rng } from './time.js';

/**
 * Creates a generator of uniform numbers in [0, 1). The same seed gives the same numbers (mulberry32). Use it for simulations and tests,
 * not for secrets.
 */
export function createRng(seed: number): Rng {
  let a = seed >>> 0;
  return () => {
    a = (a + 0x6d2b79f5) >>> 0;
    let t = Math.imul(a ^ (a >>> 15), a | 1);
    t ^= t + Math.imul(t ^ (t >>> 7), t | 61);
    return ((t ^ (t >>> 14)) >>> 0) / 4_294_967_296;
  };
}
