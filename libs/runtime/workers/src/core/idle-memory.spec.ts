import { betweenPartsMs, planIdleMemory } from './idle-memory.js';

const mib = 2 ** 20;
const idle = (id: string, mb: number, idleMs = betweenPartsMs, isRetiring = false) => ({
  id,
  bytes: mb * mib,
  idleMs,
  isRetiring,
});
/** A node with 800 MiB for its workers keeps 100 MiB free. */
const use = (usedMb: number, availableMb = 1e6) => ({
  totalBytes: 800 * mib,
  usedBytes: usedMb * mib,
  availableBytes: availableMb * mib,
  workers: 4,
});

describe('the memory of idle workers', () => {
  const workers = [idle('new', 100, 2_000), idle('oldest', 60, 9_000), idle('old', 60, 5_000)];

  it('stays with them while running items have room to grow', () => {
    expect(planIdleMemory(workers, use(700))).toMatchObject({ stop: [], isUrgent: false });
  });

  it.each([
    [701, ['oldest']],
    [760, ['oldest']],
    [761, ['oldest', 'old']],
    [2_000, ['oldest', 'old', 'new']],
  ])('is taken from the least recently used ones at %i MiB', (usedMb, stop) => {
    expect(planIdleMemory(workers, use(usedMb))).toMatchObject({ stop, isUrgent: usedMb > 800 });
  });

  it('is also taken if other programs use the memory of the machine', () => {
    expect(planIdleMemory(workers, use(300, 50)).stop).toEqual(['oldest']);
  });

  it('counts the workers that already stop first', () => {
    expect(planIdleMemory([...workers, idle('retiring', 80, 0, true)], use(780)).stop).toEqual(['retiring']);
  });

  it('stays with a worker between two parts, unless the limit is exceeded', () => {
    const between = [idle('between', 350, betweenPartsMs - 1)];
    expect(planIdleMemory(between, use(790)).stop).toEqual([]);
    expect(planIdleMemory(between, use(801)).stop).toEqual(['between']);
  });

  it('is measured more often when little is free, and less often with many workers', () => {
    const pauses = [use(0), use(690), { ...use(690), workers: 500 }, { ...use(0), totalBytes: 2 ** 36 }];
    expect(pauses.map((one) => planIdleMemory([], one).pauseMs)).toEqual([175, 50, 1_000, 2_000]);
  });
});
