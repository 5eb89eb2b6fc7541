/*
 * Decides the locale of items that use the programs of another machine (ADR 30). If only one category names a missing locale, the C
 * library uses `C` for all of them. `sed` and `cut` then take the bytes of a character for characters, and write invalid text.
 */
import { type Variables, localeVariables } from '@das/contracts';

/** Every C library has these. An empty value counts as unset. */
const builtIn = ['', 'C', 'POSIX'];
/** The first one that the machine has replaces a missing locale. CentOS 7 has only the second. */
const substitutes = ['C.UTF-8', 'en_US.UTF-8'];
/** A name without a character set, such as `en_US`, can stand for any of them. */
const utf8Name = /(^|\.)utf-?8(@|$)/i;

const listSettings = (variables: Variables): [name: string, locale: string][] =>
  Object.entries(variables).filter(([name, locale]) => localeVariables.includes(name) && !builtIn.includes(locale));

/** Returns the locales of which {@link fitLocale} must know whether the machine has them. */
export function listLocales(variables: Variables): string[] {
  const wanted = listSettings(variables).map(([, locale]) => locale);
  return wanted.length === 0 ? [] : [...new Set([...wanted, ...substitutes])];
}

export type LocaleFit =
  /** `substitute` is set if it replaces a locale that is in effect. */
  | { readonly replaced: Variables; readonly substitute: string | undefined }
  /** No installed locale is known to read text as this one does. */
  | { readonly lacking: string };

/** Returns the variables that must change on a machine with the `installed` locales. */
export function fitLocale(variables: Variables, installed: readonly string[]): LocaleFit {
  const missing = listSettings(variables).filter(([, locale]) => !installed.includes(locale));
  const isInEffect = (name: string): boolean => name === 'LC_ALL' || !variables['LC_ALL'];
  const inEffect = missing.filter(([name]) => isInEffect(name));
  const ofCharacters = ['LC_ALL', 'LC_CTYPE', 'LANG'].find((name) => variables[name]);
  const substitute = substitutes.find((locale) => installed.includes(locale));
  const unfit = inEffect.find(
    ([name, locale]) => substitute === undefined || (name === ofCharacters && !utf8Name.test(locale)),
  );
  if (unfit !== undefined) return { lacking: unfit[1] };
  // A script can unset `LC_ALL`, so the variables that it overrides change too.
  const replaced = Object.fromEntries(missing.map(([name, locale]) => [name, substitute ?? locale]));
  return { replaced, substitute: inEffect.length > 0 ? substitute : undefined };
}
