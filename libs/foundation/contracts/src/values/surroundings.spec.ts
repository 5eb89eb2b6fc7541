import { describeSurroundings, findNodeLocale, maySelectLocale, toSurroundingVariables } from './surroundings.js';
import { surroundingsSchema } from './surroundings-schema.js';

describe('the surroundings of a job', () => {
  it('have the zone, the locale and NODE_ENV, but no default and no other variable', () => {
    const own = { TZ: 'Asia/Tokyo', LC_TIME: 'en_DK.UTF-8', NODE_ENV: 'production' };
    const others = { LANG: 'C.UTF-8', LC_ALL: '', LC_TERMINAL: 'x', KEY: 'secret' };
    expect(describeSurroundings({ ...own, ...others })).toEqual({ surroundings: own });
    expect(describeSurroundings({ TZ: 'UTC', ...others })).toEqual({});
  });

  it('accept a long value only for the names of withheld variables', () => {
    const accepts = (name: string): boolean => surroundingsSchema.safeParse({ [name]: 'A '.repeat(200) }).success;
    expect(['DAS_WITHHELD_VARIABLES', 'TZ'].map(accepts)).toEqual([true, false]);
  });

  it.each([{ LD_PRELOAD: 'x' }, { TZ: 'a\0' }, { TZ: '' }])('refuse %j', (given) => {
    expect(surroundingsSchema.safeParse(given).success).toBe(false);
  });

  it.each([
    ['sv', { LANG: 'sv_SE.UTF-8' }],
    ['de-CH', { LANG: 'de_CH.UTF-8' }],
    ['en-US', {}],
  ])('follow from the language %s of a browser', (locale, expected) => {
    expect(toSurroundingVariables({ timeZone: 'Europe/Oslo', locale })).toEqual({ TZ: 'Europe/Oslo', ...expected });
  });

  it.each([
    [{}, undefined],
    [{ LANG: 'en_US.UTF-8', LC_NUMERIC: 'de_DE' }, undefined],
    [{ LANG: 'sv_SE.UTF-8', LC_ALL: 'C' }, undefined],
    [{ LANG: 'en_US.UTF-8', LC_MESSAGES: 'de_DE' }, 'de_DE'],
    [{ LANG: 'en_GB.UTF-8' }, 'en_GB.UTF-8'],
  ])('give Node.js with %j the locale %s', (variables, locale) => expect(findNodeLocale(variables)).toBe(locale));

  it.each([
    ['gzip -k {}', false],
    ['cut -f1 {} | sort', true],
    ['cat *.txt', true],
    ['echo $LANG', true],
  ])('matter to `%s`: %s', (text, matters) => expect(maySelectLocale(text)).toBe(matters));
});

it.each([
  ['Asia/Calcutta', 'Asia/Kolkata'],
  ['Europe/Kiev', 'Europe/Kyiv'],
  ['Asia/Saigon', 'Asia/Ho_Chi_Minh'],
])('the time zone %s gets its present name', (TZ, name) =>
  expect(describeSurroundings({ TZ })).toEqual({ surroundings: { TZ: name } }),
);
