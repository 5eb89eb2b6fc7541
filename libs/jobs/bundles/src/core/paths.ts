import { limits } from '@das/contracts';

/** Control characters. A path must not contain them, because a line break in a path could add a line to the manifest. */
const controls = /[\u0000-\u001f\u007f]/;

/** The file systems of Linux accept no longer name (bytes). */
const nameBytesMax = 255;

/**
 * Returns the reason why a path is invalid in a bundle, or undefined if the path is valid. The files of a bundle are unpacked into a
 * folder, so the path must not lead out of that folder.
 */
export function findPathProblem(path: string): string | undefined {
  if (path === '') return 'the name is empty';
  if (path.length > limits.bundlePathChars) return `the path is longer than ${limits.bundlePathChars} characters`;
  if (controls.test(path)) return 'the name has a control character';
  if (/\p{Surrogate}/u.test(path)) return 'the name is not valid Unicode';
  if (path.includes('\\')) return 'the path has a backslash; use / as the separator';
  if (path.startsWith('/') || /^[A-Za-z]:\//.test(path)) return 'the path is absolute';
  const parts = path.split('/');
  if (parts.includes('..')) return 'the path leaves the bundle (..)';
  if (parts.includes('.') || parts.includes('')) return 'the path has an empty part or a part "."';
  if (parts.some(isNameTooLong)) return `a name in the path has more than ${nameBytesMax} bytes`;
  return undefined;
}

/** `encodeURI` writes each byte either as itself or as an escape. */
const countUtf8Bytes = (text: string): number => encodeURI(text).replaceAll(/%../g, '%').length;

/** A unit of UTF-16 needs at most three bytes, so most names need not be encoded. */
const isNameTooLong = (name: string): boolean => 3 * name.length > nameBytesMax && countUtf8Bytes(name) > nameBytesMax;

/** Returns the path in Unicode NFC and without `./` at its start. File systems encode accents differently, and some archives add `./`. */
export const normalizePath = (path: string): string => path.normalize('NFC').replace(/^(?:\.\/)+/, '');

/**
 * Compares paths by their bytes in UTF-8, which is the order of code points. The result is the same on every machine and in every
 * language.
 */
export function comparePaths(a: string, b: string): number {
  const length = Math.min(a.length, b.length);
  for (let at = 0; at < length; at += 1) {
    const left = a.charCodeAt(at);
    const right = b.charCodeAt(at);
    if (left !== right) return rankUnit(left) - rankUnit(right);
  }
  return a.length - b.length;
}

/**
 * Returns a number that sorts UTF-16 code units in the order of code points. Surrogates (U+D800 to U+DFFF) come last, because they
 * represent the highest code points.
 */
function rankUnit(unit: number): number {
  if (unit < 0xd800) return unit;
  return unit < 0xe000 ? unit + 0x2000 : unit - 0x800;
}

/** Adds the parent folders of a path to a set, and returns those that are new. The set must contain the parents of all its folders. */
export function addFolders(folders: Set<string>, path: string): string[] {
  const added: string[] = [];
  for (let end = path.lastIndexOf('/'); end > 0; end = path.lastIndexOf('/', end - 1)) {
    const folder = path.slice(0, end);
    if (folders.has(folder)) break;
    folders.add(folder);
    added.push(folder);
  }
  return added;
}

/** Returns pairs of paths that differ only in case. Such paths conflict on file systems that ignore case. */
export function findCaseConflicts(paths: readonly string[]): ReadonlyArray<readonly [string, string]> {
  const seen = new Map<string, string>();
  const pairs: Array<readonly [string, string]> = [];
  for (const path of paths) {
    const first = seen.get(path.toLowerCase());
    if (first === undefined) seen.set(path.toLowerCase(), path);
    else pairs.push([first, path]);
  }
  return pairs;
}
