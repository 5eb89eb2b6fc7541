/* The time zone, the locale and `NODE_ENV` of a client. They change results and are no secrets, so each sandbox gets them. */
import type { Variables } from './variables.js';

const categories =
  'ADDRESS COLLATE CTYPE IDENTIFICATION MEASUREMENT MESSAGES MONETARY NAME NUMERIC PAPER TELEPHONE TIME';
/** The variables of locale(7) that name a locale. */
export const localeVariables: readonly string[] = ['LANG', ...`ALL ${categories}`.split(' ').map((one) => `LC_${one}`)];
export const surroundingVariables: readonly string[] = ['TZ', 'NODE_ENV', 'LANGUAGE', ...localeVariables];

/** The values of a sandbox whose job has no others. They do not depend on the node. */
export const defaultSurroundings: Variables = { TZ: 'UTC', LANG: 'C.UTF-8' };

/**
 * JavaScript reports these zones by their old names, which Debian 13 no longer installs. `Intl` does not translate them.
 */
const renamedZones = new Map(
  Object.entries({
    'Africa/Asmera': 'Africa/Asmara',
    'America/Buenos_Aires': 'America/Argentina/Buenos_Aires',
    'America/Catamarca': 'America/Argentina/Catamarca',
    'America/Coral_Harbour': 'America/Atikokan',
    'America/Cordoba': 'America/Argentina/Cordoba',
    'America/Godthab': 'America/Nuuk',
    'America/Indianapolis': 'America/Indiana/Indianapolis',
    'America/Jujuy': 'America/Argentina/Jujuy',
    'America/Louisville': 'America/Kentucky/Louisville',
    'America/Mendoza': 'America/Argentina/Mendoza',
    'Asia/Calcutta': 'Asia/Kolkata',
    'Asia/Katmandu': 'Asia/Kathmandu',
    'Asia/Rangoon': 'Asia/Yangon',
    'Asia/Saigon': 'Asia/Ho_Chi_Minh',
    'Atlantic/Faeroe': 'Atlantic/Faroe',
    'Europe/Kiev': 'Europe/Kyiv',
    'Pacific/Enderbury': 'Pacific/Kanton',
    'Pacific/Ponape': 'Pacific/Pohnpei',
    'Pacific/Truk': 'Pacific/Chuuk',
  }),
);

/** Returns the field `surroundings` of a submission, without the defaults. `variables.TZ` must be the effective time zone. */
export function describeSurroundings(variables: Readonly<Record<string, string | undefined>>): {
  surroundings?: Variables;
} {
  const entries = surroundingVariables.flatMap((name) => {
    const value = (name === 'TZ' && renamedZones.get(variables[name] ?? '')) || variables[name];
    return !value || value === defaultSurroundings[name] ? [] : [[name, value] as const];
  });
  return entries.length === 0 ? {} : { surroundings: Object.fromEntries(entries) };
}

/** Returns the time zone and the locale of a JavaScript runtime that does not take them from variables, such as a browser. */
export function toSurroundingVariables({ timeZone, locale }: { timeZone: string; locale: string }): Variables {
  const { language, region } = new Intl.Locale(locale).maximize();
  const name = region === undefined ? language : `${language}_${region}`;
  return { TZ: timeZone, ...(name !== 'en_US' && { LANG: `${name}.UTF-8` }) };
}

/** Returns the locale that Node.js would choose at its start, or undefined if it formats values as with the default. */
export function findNodeLocale({ LC_ALL, LC_MESSAGES, LANG }: Variables): string | undefined {
  const locale = LC_ALL || LC_MESSAGES || LANG;
  return !locale || /^(C|POSIX|en_US)(\.[\w-]+)?$/.test(locale) ? undefined : locale;
}

/** These programs sort or format by the locale, or run code that can do so. The shell sorts the matches of a pattern. */
const selectingPattern =
  /\*|\b(LANG|LC_\w+|locale|sort|ls|comm|join|look|date|cal|printf|seq|numfmt|[gm]?awk|perl|python[\d.]*|R|Rscript|java|php|node|make|(ba|z)?sh)\b/;

/** Returns whether the result of shell text can depend on more of the locale than its character set. */
export const maySelectLocale = (text: string): boolean => selectingPattern.test(text.replace(/^#!.*/, ''));
