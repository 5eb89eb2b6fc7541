/* The notes about the part of a project that stays on the machine of the submitter (ADR 30). */
import { formatList } from '@das/contracts';
import {
  formatBytes,
  formatShellWords,
  toOneLine,
  contains,
  getName,
  listAncestors,
  listNamesBelow,
} from '@das/kernel';
import type { Omission, Size } from './project-choice.js';

/** A note has at most this number of entries in its list of paths. */
const shownMax = 5;
/** A question or a note names at most this number of private paths. */
export const undecidedShownMax = 10;
/** Items most probably miss what stays for the first of these reasons. */
const reasons: readonly Omission['reason'][] = ['large', 'link', 'busy', 'closed', 'ignored', 'private'];
/** Paths that stay for another reason are never offered. They are private, or the flag would not send them. */
const offeredReasons: readonly Omission['reason'][] = ['large', 'link', 'ignored'];
/** The history of a repository can hold secrets that were deleted long ago. */
const history = /\/\.(git|hg|svn)$/i;
/** Node.js names only the package that it misses, and not the folder. */
const missingPackage = /Cannot find (module|package) '[^./]/;
/** Programs create these by themselves, and no item misses them. */
const unimportant =
  /\/(__pycache__|\.(mypy|pytest|ruff)_cache|\.DS_Store|\.das|\.dasignore|\.idea|\.vscode|das-kept-[^/]+)$|\.py[co]$/;

/** What stays of the project of a job. */
export interface Remainder {
  /** The most important comes first. */
  readonly omissions: readonly Omission[];
  /** The working directory. */
  readonly folder: string;
  /** Returns whether `--include` of this path could send credentials. People paste a flag without reading it, so no note offers that. */
  readonly isSecret: (path: string) => boolean;
}

const toRank = ({ path, reason }: Omission): number => (history.test(path) ? reasons.length : reasons.indexOf(reason));

/** Returns the omissions that an item can miss. */
export const omitUnimportant = (omissions: readonly Omission[]): Omission[] =>
  omissions.filter(({ path }) => !unimportant.test(path));

/** Returns the omissions that the person should know, the most important first. */
export const rankOmissions = (omissions: readonly Omission[]): Omission[] =>
  omitUnimportant(omissions).sort((one, other) => toRank(one) - toRank(other));

/** Returns the note that says how much travels. */
export function formatProjectNote({ bytes, entries }: Size, remainder: Remainder): string {
  const amount = `hosts get ${entries} ${entries === 1 ? 'file' : 'files'} of your project (${formatBytes(bytes)})`;
  return remainder.omissions.length === 0 ? amount : `${amount}. ${formatRemainder(remainder)}`;
}

/** `error` is the line in which an item has reported a missing file. It comes from a host, so it only selects among the omissions. */
export function formatMissingAdvice(node: string, error: string, remainder: Remainder): string {
  const words = new Set(error.split(/[\s/'"`‘’:,]+/));
  if (missingPackage.test(error)) words.add('node_modules');
  const mentioned = remainder.omissions.filter(({ path }) => words.has(getName(path)));
  const omissions = [...new Set([...mentioned, ...remainder.omissions])];
  const text = formatRemainder({ ...remainder, omissions }, mentioned.length > 0 ? mentioned : omissions);
  return `an item on ${node} reports a missing file. ${text}`;
}

/** Returns the note that asks for a decision on the private `paths` of the project `root`. */
export function formatUndecidedNote(paths: readonly string[], root: string, folder: string): string {
  const typed = paths.map((path) => toOneLine(toRelative(path, folder)));
  const shown = paths.slice(0, undecidedShownMax);
  const lines = formatShellWords(shown.map((path) => toOneLine(toIgnoreLine(path, root))));
  const file = formatShellWords([toRelative(`${root}/.dasignore`, folder)]);
  const flags = typed.slice(0, undecidedShownMax).map((path) => `--include ${formatShellWords([path])}`);
  return [
    `hosts run no items, because results could be wrong without your private ${formatList(typed, undecidedShownMax + 1)}.`,
    `If items need such a path, send it with its secrets: ${flags.join(' ')}`,
    `If no item needs one, run: printf '%s\\n' '' ${lines} >>${file}`,
  ].join('\n');
}

/** Returns the line of the `.dasignore` in `root` that excludes only this path. */
export const toIgnoreLine = (path: string, root: string): string =>
  path.slice(root.length).replaceAll(/[\\*?[\]]| $/g, '\\$&');

/** Offers a flag only for the `candidates`, which are the first of the omissions. */
function formatRemainder(remainder: Remainder, candidates = remainder.omissions): string {
  const listPaths = (omissions: readonly Omission[]): string[] => [
    ...new Set(omissions.map(({ path }) => toOneLine(toRelative(path, remainder.folder)))),
  ];
  const paths = listPaths(remainder.omissions);
  const closed = listPaths(remainder.omissions.slice(0, shownMax - 1).filter(({ reason }) => reason === 'closed'));
  const flags = listFlags(candidates.slice(0, shownMax - 1), remainder);
  return [
    `Except for what your command names and files with an item's stem, ${formatList(paths, shownMax)} ${paths.length === 1 ? 'stays' : 'stay'} here`,
    ...(closed.length > 0 ? [`only the owner can read ${formatList(closed, shownMax)}`] : []),
    ...(flags.length > 0 ? [`to send more, add ${flags.join(' or ')}`] : []),
  ].join('; ');
}

function listFlags(candidates: readonly Omission[], { omissions, folder, isSecret }: Remainder): string[] {
  const staysOnlyHistory = omissions.every(({ path }) => history.test(path));
  const values = candidates
    .filter(({ path, reason }) => offeredReasons.includes(reason) && (staysOnlyHistory || !history.test(path)))
    .filter(({ path }) => toOneLine(path) === path && !isSecret(path))
    // A pattern would name each of its matches, and so permit the keys among them.
    .map(({ path, isPattern }) => (isPattern === true ? 'FILE' : formatShellWords([toRelative(path, folder)])));
  return [...new Set(values)].map((value) => `--include ${value}`);
}

/** Writes a path of the project as the person would type it in the working directory `folder`. */
export function toRelative(path: string, folder: string): string {
  const ancestors = listAncestors(folder);
  const steps = ancestors.findIndex((one) => contains(one, path));
  return [...Array<string>(steps).fill('..'), ...listNamesBelow(ancestors[steps]!, path)].join('/') || '.';
}
