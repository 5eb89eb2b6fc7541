import { fitLocale, listLocales } from './host-locale.js';

const utf8 = 'C.UTF-8';
const installed = [utf8, 'sv_SE.UTF-8', 'sv_SE'];

it.each([
  [{ LANG: 'en_US.UTF-8' }, { LANG: utf8 }],
  [{ LANG: 'sr_RS.utf8@latin', LC_ALL: '' }, { LANG: utf8 }],
  [{ LC_CTYPE: 'UTF-8' }, { LC_CTYPE: utf8 }],
  [{ LANG: 'sv_SE.UTF-8', LC_PAPER: 'de_DE.UTF-8' }, { LC_PAPER: utf8 }],
  [{ LANG: 'sv_SE', LC_TIME: 'en_DK' }, { LC_TIME: utf8 }],
  [
    { LC_ALL: 'de_DE.UTF-8', LANG: 'de_DE' },
    { LC_ALL: utf8, LANG: utf8 },
  ],
])('replaces the missing locales of %j', (variables, replaced) =>
  expect(fitLocale(variables, installed)).toEqual({ replaced, substitute: utf8 }),
);

it.each<Record<string, string>>([
  {},
  { LANG: 'sv_SE' },
  { LANG: 'POSIX' },
  { LANGUAGE: 'de:en', LC_TERMINAL: 'iTerm2' },
])('keeps %j', (variables) => expect(fitLocale(variables, installed)).toEqual({ replaced: {} }));

it('reports no substitute for a locale that LC_ALL overrides', () => {
  const variables = { LC_ALL: 'C', LANG: 'de_DE' };
  expect(fitLocale(variables, installed)).toEqual({ replaced: { LANG: utf8 } });
  expect(fitLocale(variables, [])).toEqual({ replaced: { LANG: 'de_DE' } });
});

it.each([
  [{ LANG: 'de_DE.ISO-8859-1' }, 'de_DE.ISO-8859-1'],
  [{ LANG: utf8, LC_CTYPE: 'ja_JP.eucJP' }, 'ja_JP.eucJP'],
  [{ LC_ALL: 'en_IN' }, 'en_IN'],
])('has no substitute for another or an unknown character set: %j', (variables, lacking) =>
  expect(fitLocale(variables, installed)).toEqual({ lacking }),
);

it('uses only a substitute that the machine has', () => {
  expect(fitLocale({ LANG: utf8 }, ['en_US.UTF-8'])).toHaveProperty('replaced', { LANG: 'en_US.UTF-8' });
  expect(fitLocale({ LANG: utf8 }, [])).toEqual({ lacking: utf8 });
});

it('asks for no locale if the job needs none', () => {
  expect(listLocales({ LANG: 'C' })).toEqual([]);
  expect(listLocales({ LANG: utf8, LC_TIME: 'en_DK' })).toEqual([utf8, 'en_DK', 'en_US.UTF-8']);
});
