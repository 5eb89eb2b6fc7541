import type { Rng } from './types.js';

/** Creates a repeatable random number generator for simulations (mulberry32). Do not use it for keys or nonces. */
export function createRng(seed: number): Rng {
  let state = seed >>> 0;
  return () => {
    state = (state + 0x6d2b_79f5) >>> 0;
    let mixed = Math.imul(state ^ (state >>> 15), state | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 0x1_0000_0000;
  };
}

/** Returns an integer from 0 to n − 1, or 0 if n is 0. */
export function pickOffset(n: number, rng: Rng): number {
  return n <= 0 ? 0 : Math.floor(rng() * n);
}

/** Shuffles the items in place (Fisher–Yates). */
export function shuffle<T>(items: T[], rng: Rng): void {
  for (let i = items.length - 1; i > 0; i--) {
    const j = pickOffset(i + 1, rng);
    const a = items[i];
    const b = items[j];
    if (a === undefined || b === undefined) continue;
    items[i] = b;
    items[j] = a;
  }
}

/**
 * Returns up to `k` random items for which `passes` is true. In a short list, checks every item. In a long list of n items, chooses an item
 * at random up to 3n times. This avoids a copy of the list, and almost always finds enough items (memberlist `util.go`, kRandomNodes).
 */
export function pickRandom<T>(items: readonly T[], k: number, rng: Rng, passes: (item: T) => boolean): T[] {
  if (items.length < 3 * k) {
    const copy = [...items];
    shuffle(copy, rng);
    return copy.filter(passes).slice(0, k);
  }
  const picked = new Set<T>();
  for (let draw = 0; draw < 3 * items.length && picked.size < k; draw++) {
    const item = items[pickOffset(items.length, rng)];
    if (item !== undefined && !picked.has(item) && passes(item)) picked.add(item);
  }
  return [...picked];
}
