import { type LogBudget, admitLines, cutLines, formatDroppedNotice, newLogBudget } from './log-lines.js';
import { logLimits } from './effective-limits.js';

const bounds = { logBytes: logLimits.charsPerAttemptMax, logLinesPerSecond: logLimits.linesPerSecondMax };

describe('cutLines', () => {
  it('splits text at line ends, independently of its chunks', () => {
    const first = cutLines('', 'one\ntw');
    expect(first).toEqual({ lines: ['one'], unfinished: [], rest: 'tw' });
    expect(cutLines(first.rest, 'o\n\nx')).toEqual({ lines: ['two', ''], unfinished: [], rest: 'x' });
  });

  it('splits a line that is too long, also before it ends', () => {
    const long = 'x'.repeat(logLimits.lineCharsMax);
    expect(cutLines('', `${long}y\n`)).toEqual({ lines: [long, 'y'], unfinished: [0], rest: '' });
    expect(cutLines('', `${long}y`)).toEqual({ lines: [long], unfinished: [0], rest: 'y' });
  });
});

describe('the limit of printed lines', () => {
  const lines = (count: number, text = 'x'): string[] => Array.from({ length: count }, () => text);
  const admitMany = (count: number, perSecond: number): LogBudget => {
    let budget = newLogBudget;
    for (let said = 0; said < count; said += perSecond)
      budget = admitLines(budget, lines(Math.min(perSecond, count - said)), (said / perSecond) * 1000, bounds).budget;
    return budget;
  };

  it('applies per second, and counts dropped lines', () => {
    const { budget, kept } = admitLines(newLogBudget, lines(logLimits.linesPerSecondMax + 5), 100, bounds);
    expect({ keptLength: kept.length, dropped: budget.dropped }).toEqual({
      keptLength: logLimits.linesPerSecondMax,
      dropped: 5,
    });
    expect(admitLines(budget, ['again'], 1100, bounds).kept).toEqual(['again']);
  });

  it('applies to the number of lines per attempt', () => {
    const budget = admitMany(logLimits.linesPerAttemptMax + 7, 1000);
    expect({ lines: budget.lines, dropped: budget.dropped }).toEqual({
      lines: logLimits.linesPerAttemptMax,
      dropped: 7,
    });
  });

  it('applies to the number of characters per attempt', () => {
    const long = 'x'.repeat(logLimits.lineCharsMax);
    const { budget } = admitLines(newLogBudget, lines(200, long), 0, bounds);
    expect(budget.chars).toBeLessThanOrEqual(logLimits.charsPerAttemptMax);
    expect(budget.dropped).toBe(200 - logLimits.charsPerAttemptMax / logLimits.lineCharsMax);
  });

  it('is reported in one line, if lines were dropped', () => {
    expect(formatDroppedNotice(newLogBudget, bounds)).toBeUndefined();
    expect(formatDroppedNotice({ ...newLogBudget, dropped: 3 }, bounds)).toMatch(/^… 3 lines dropped/);
  });
});
