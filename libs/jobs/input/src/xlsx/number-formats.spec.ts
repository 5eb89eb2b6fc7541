import * as fc from 'fast-check';
import { formatNumber, toNumberStyle } from './number-formats.js';

const read = (stored: string, format: number | string): string => formatNumber(stored, toNumberStyle(format), false);

describe('a number in a sheet', () => {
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
    ['-0.25', '[h]:mm', '-06:00:00'],
    ['0.5', 'hh:mm Uhr', '12:00:00'],
    ['45322', 'DD/MM/YYYY NN', '2024-01-31'],
  ])('with %s in the format %j is %s', (stored, format, text) => expect(read(stored, format)).toBe(text));

  it.each([
    ['21341234', '00000\\-0000', '02134-1234'],
    ['2134', '[<=99999]00000;00000-0000', '02134'],
    ['1067', '"D-"00000', 'D-01067'],
    ['1234567890', '000\\.000\\.000\\-00', '012.345.678-90'],
    ['2125551234', '[<=9999999]###\\-####;\\(###\\)\\ ###\\-####', '(212) 555-1234'],
    ['612345678', '0#" "##" "##" "##" "##', '06 12 34 56 78'],
    ['4111111111111110', '0000 0000 0000 0000', '4111 1111 1111 1110'],
    ['12.5', '00000', '12.5'],
    ['0', '000;;', '0'],
  ])('is a code: %s in the format %j is %s', (stored, format, text) => expect(read(stored, format)).toBe(text));

  it.each([
    ...['#,##0.00 USD', 'DKK 0.00', '0 days', 'General USD', '0 "kg"', '00%', '00E+00', '# ??/16', '"yes";;"no"'],
    ...['# ##0', "#'##0", '# ### ##0 "kr"', '[>=100000]##\\,##\\,##0;##,##0', '_($* #,##0_);_($* "-"??_);_(@_)'],
  ])('is an amount in the format %j', (format) => expect(read('1234', format)).toBe('1234'));

  it('has a text in any format', () =>
    fc.assert(
      fc.property(fc.string({ unit: fc.constantFrom(...'00#?.,;-/%E"\\[]<=$_*hmsdy@ ') }), (format) => {
        expect(read('1234', format)).not.toBe('');
      }),
      { numRuns: 2_000 },
    ));
});
