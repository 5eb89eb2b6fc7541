import * as fc from 'fast-check';
import { updateItemCost, calculateBatchedItems, calculatePartItems, type CutInput } from './part-size.js';
import { defaultAssignerConfig as config } from './config.js';

const input = (overrides: Partial<CutInput>): CutInput => ({
  remaining: 1_000_000,
  slots: 6,
  openParts: 0,
  msPerItem: undefined,
  measuredItems: 0,
  bytesPerItem: 0,
  canStop: true,
  fixed: undefined,
  ...overrides,
});

const burst = { idleSlots: 4, budgetMs: 0, msPerItem: 1 };

describe('calculatePartItems', () => {
  it.each<[string, Partial<CutInput>, number]>([
    ['starts with one item', {}, 1],
    ['has one item more in each further part while the time per item is unknown', { openParts: 31 }, 32],
    ['then starts with one item again', { openParts: 32 }, 1],
    ['then takes at most half of an even share', { openParts: 31, remaining: 120 }, 10],
    ['starts in the same way if the worker cannot stop between two items', { canStop: false, openParts: 20 }, 21],
    ['aims at the target duration', { msPerItem: 10, measuredItems: 100 }, 100],
    ['then grows to at most 16 times the measured items', { canStop: false, msPerItem: 0.001, measuredItems: 16 }, 256],
    ['shrinks towards the end', { msPerItem: 1, measuredItems: 1_000, remaining: 1_800 }, 240],
    ['does not shrink below the minimum duration', { msPerItem: 1, measuredItems: 1_000, remaining: 120 }, 80],
    ['is limited by bytes', { msPerItem: 0.001, measuredItems: 100_000, bytesPerItem: 1024 }, 512],
    ['takes at least one item, regardless of its size', { bytesPerItem: 10_000_000 }, 1],
    ['has enough slow items for all that run at once', { itemsPerSlot: 25, msPerItem: 60_000 }, 25],
    ['lasts for four rounds of items that run at once', { itemsPerSlot: 25, msPerItem: 200 }, 100],
    ['fills a slot before the time per item is known', { itemsPerSlot: 25, remaining: 120 }, 25],
    ['divides a small backlog of an open job among the idle slots', { burst, msPerItem: 1, remaining: 120 }, 30],
    ['then keeps to the budget', { burst: { ...burst, budgetMs: 50 }, msPerItem: 1, remaining: 120 }, 50],
    ['has the usual size if that backlog is large', { burst, msPerItem: 1, remaining: 1_800 }, 240],
    ['uses the size that the user chose', { fixed: 7, msPerItem: 0.001, measuredItems: 16 }, 7],
    ['never takes more than the remaining items', { fixed: 7, remaining: 3 }, 3],
    ['accepts a time per item of 0', { msPerItem: 0, measuredItems: 1_000_000 }, 1_000_000],
  ])('%s', (_rule, overrides, items) => {
    expect(calculatePartItems(input(overrides), config)).toBe(items);
  });

  it('always takes between one and all of the remaining items', async () => {
    const inputs = fc.record({
      remaining: fc.integer({ min: 1, max: 1e9 }),
      slots: fc.integer({ min: 0, max: 10_000 }),
      msPerItem: fc.option(fc.double({ min: 0, max: 1e7, noNaN: true }), { nil: undefined }),
      openParts: fc.nat(1e5),
      measuredItems: fc.nat(1e6),
      bytesPerItem: fc.double({ min: 0, max: 1e7, noNaN: true }),
      canStop: fc.boolean(),
      fixed: fc.option(fc.integer({ min: 1, max: 1e6 }), { nil: undefined }),
    });
    await fc.assert(
      fc.property(inputs, (some) => {
        const items = calculatePartItems(some, config);
        expect(Number.isInteger(items) && items >= 1 && items <= some.remaining).toBe(true);
      }),
    );
  });
});

describe('updateItemCost', () => {
  it('takes the first measurement as it is, and then the mean of the old value and each new measurement', () => {
    const before = { msPerItem: 10, measuredItems: 100 };
    expect(updateItemCost({ msPerItem: undefined, measuredItems: 0 }, 10, 100)).toBe(10);
    expect(updateItemCost(before, 10, 200)).toBe(15);
    expect(updateItemCost(before, 0, 200)).toBe(10);
  });

  it('soon forgets a first item whose time was mostly the start of its worker', () => {
    expect(updateItemCost({ msPerItem: 50, measuredItems: 1 }, 19, 0)).toBeCloseTo(2.5);
  });
});

describe('calculateBatchedItems', () => {
  it.each<[string, Partial<CutInput>, number]>([
    ['starts with one batch', {}, 300],
    ['aims at the target duration with full batches', { msPerItem: 1, measuredItems: 300 }, 900],
    ['takes a full batch, regardless of its size', { bytesPerItem: 100_000 }, 300],
    ['has a batch for each call that runs at once', { itemsPerSlot: 4 }, 1_200],
    ['divides a small backlog into full batches', { burst: { ...burst, msPerItem: 0.1 }, remaining: 1_300 }, 600],
    ['has the size that the user chose', { fixed: 600 }, 600],
    ['ends with an incomplete batch', { remaining: 70 }, 70],
  ])('%s', (_, overrides, items) => {
    expect(calculateBatchedItems(input(overrides), config, 300)).toBe(items);
  });
});
