import { formatColumn, formatNumber, parseColumn, toNumberStyle } from './sheet-cells.js';

describe('a cell of a sheet', () => {
  it.each<[string, number | string, string]>([
    ['1.1000000000000001', 0, '1.1'],
    ['12345678901234567', 1, '12345678901234567'],
    ['-0.155', '0.0%', '-0.155'],
    ['1067', '00000', '01067'],
    ['3', '[Red]0.0 "days"\\h;General', '3'],
    ['INF', 0, 'INF'],
    ['45322', 14, '2024-01-31'],
    ['45322', 31, '2024-01-31'],
    ['45322', 55, '2024-01-31'],
    ['45322', 'mmm', '2024-01-31'],
    ['45322.5', '[$-407]dd\\.mm\\.yyyy;@', '2024-01-31T12:00:00'],
    ['45322', 22, '2024-01-31T00:00:00'],
    ['45322.999988425923', 'yyyy-mm-dd hh:mm', '2024-01-31T23:59:59'],
    ['1', 14, '1900-01-01'],
    ['-1', 14, '-1'],
    ['0.75', 20, '18:00:00'],
    ['0.500005787037', 'h:mm:ss.000 AM/PM', '12:00:00.500'],
    ['45322.5', 'h:mm', '2024-01-31T12:00:00'],
    ['1.5', '[h]:mm', '36:00:00'],
    ['1.5', 46, '36:00:00'],
  ])('with %s in the format %j is %s', (stored, format, text) => {
    const style = typeof format === 'number' ? toNumberStyle(format, undefined) : toNumberStyle(164, format);
    expect(formatNumber(stored, style, false)).toBe(text);
  });

  it('can count its days from 1904', () => expect(formatNumber('43860', 'date', true)).toBe('2024-01-31'));

  it('has a column with letters', () => {
    expect([0, 25, 26, 16_383].map(formatColumn)).toEqual(['A', 'Z', 'AA', 'XFD']);
    expect(['A1', 'Z9', 'AA10', 'XFD1'].map(parseColumn)).toEqual([0, 25, 26, 16_383]);
  });
});
