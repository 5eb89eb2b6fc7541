import { optionUnits } from './option-units.js';

const { quotas, time } = optionUnits;

it.each([
  ['2030-01-31T09:00:00+01:00', '2030-01-31T09:00:00+01:00'],
  ['2030-01-31 09:00 +0100', '2030-01-31T09:00:00+01:00'],
  [' 2030-01-31t09:00:05.250z ', '2030-01-31T09:00:05.250Z'],
  ['2030-01-31 09:00 UTC', '2030-01-31T09:00:00Z'],
  ['2030-01-31T09:00-05', '2030-01-31T09:00:00-05:00'],
  ['2030-01-31T09:00', undefined],
  ['01/02/2030 09:00Z', undefined],
])('reads the time %j as %j', (text, value) => expect(time.parse(text)).toBe(value));

it('reads quotas from lines or from one line, and writes them back', () => {
  const value = [{ key: 'mail, EU', rate: '5/s' }, { key: 'db', rate: '9/m', concurrency: 2 }, { key: 'free' }];
  expect(quotas.parse('mail, EU,rate=5/s db, concurrency=2,rate=9/m\nfree')).toEqual(value);
  expect(quotas.parse(quotas.format(value))).toEqual(value);
});

it.each(['', 'rate=5/s', 'a,rate=5', 'a,rate=', 'a,burst=5', 'a,concurrency=0', 'a,rate=1/s,rate=2/s'])(
  'refuses the quota %j',
  (text) => expect(quotas.parse(text)).toBeUndefined(),
);
