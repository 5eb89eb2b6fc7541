import { OutputLimit } from './output-limit.js';

describe('the output limit of a step', () => {
  it('accepts output until a piece does not fit, reports that once, and accepts nothing more', () => {
    let reached = 0;
    const limit = new OutputLimit(7, () => (reached += 1));
    expect([2, 5, 1, 0].map((bytes) => limit.accept(bytes))).toEqual([true, true, false, false]);
    expect({ over: limit.over, reached }).toEqual({ over: true, reached: 1 });
  });

  it('accepts everything if there is no limit', () => {
    const onReached = jest.fn();
    const limit = new OutputLimit(undefined, onReached);
    expect(limit.accept(1e9)).toBe(true);
    expect(limit.over).toBe(false);
    expect(onReached).not.toHaveBeenCalled();
  });
});
