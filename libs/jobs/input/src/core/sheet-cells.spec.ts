import { formatColumn, formatTime, parseColumn, toTypedCell } from './sheet-cells.js';

describe('a cell of a sheet', () => {
  it.each([
    ['true', 'boolean', '1'],
    ['false', 'boolean', '0'],
    ['-12.5', 'number', '-12.5'],
    ['2024-01-31', 'date', '45322'],
    ['1900-01-01', 'date', '1'],
    ['2024-01-31T12:00:00', 'dateTime', '45322.5'],
    ['36:00:00', 'duration', '1.5'],
    ['-06:00:00', 'duration', '-0.25'],
  ])('that is read as %s is the %s %s', (text, type, stored) => expect(toTypedCell(text)).toEqual({ type, stored }));

  it.each(['007', '1.10', '1e3', 'NaN', 'True', '2024-02-30', '1850-01-01', '2024-01-31 x', '12:99:00'])(
    'that is read as %s has text',
    (text) => expect(toTypedCell(text)).toBeUndefined(),
  );

  it('can count its days from 1904', () => expect(formatTime(43_860, 'date', true)).toBe('2024-01-31'));

  it('has a time of day only during the first day', () =>
    expect([0.5, 45_322.5].map((days) => formatTime(days, 'time', false))).toEqual([
      '12:00:00',
      '2024-01-31T12:00:00',
    ]));

  it('has a column with letters', () => {
    expect([0, 25, 26, 16_383].map(formatColumn)).toEqual(['A', 'Z', 'AA', 'XFD']);
    expect(['A1', 'Z9', 'AA10', 'XFD1'].map(parseColumn)).toEqual([0, 25, 26, 16_383]);
  });
});
