import { tryOr } from '@das/kernel';

/** Matches one element of a pattern: a wildcard, a set, a list of alternatives, or any other character. */
const element = /\/\*\*(?=\/|$)|\*+|\[[^/[\]]+\]|\{[^{},]*,[^{}]*\}|./gsu;

const escapeText = (text: string): string => text.replace(/[$()*+.?[\\\]^{|}]/g, '\\$&');

function translateSet(set: string): string {
  const source = `(?!/)[${set.replace(/^!/, '^').replaceAll('\\', '\\\\')}]`;
  // As in a shell, a reversed range matches nothing.
  return tryOr(() => new RegExp(source, 'u').source, '(?!)');
}

const translate = (pattern: string): string =>
  pattern.replace(element, (found) => {
    if (found === '/**') return '(?:/[^/]+)*';
    if (found === '?') return '[^/]';
    if (found.startsWith('*')) return '[^/]*';
    if (/^\[.+\]$/s.test(found)) return translateSet(found.slice(1, -1));
    if (/^\{.+\}$/s.test(found)) return `(?:${found.slice(1, -1).split(',').map(translate).join('|')})`;
    return escapeText(found);
  });

/**
 * Converts an absolute pattern of `--include` to a test for paths. The test also accepts all that lies below a match. `resolveLinks` gets the
 * folder before the first wildcard. Returns undefined for a path without wildcards.
 */
export function toPathPattern(pattern: string, resolveLinks: (folder: string) => string): RegExp | undefined {
  const wildcard = pattern.search(/[*?[{]/);
  if (wildcard < 0) return undefined;
  const end = pattern.lastIndexOf('/', wildcard);
  const folder = resolveLinks(pattern.slice(0, end) || '/').replace(/\/$/, '');
  return new RegExp(`^${escapeText(folder)}${translate(pattern.slice(end))}(?:/|$)`, 'u');
}
