/* The notes about the part of a project that stays on the machine of the submitter (ADR 148). Each note is one line. */
import { formatList } from '@das/contracts';
import { formatBytes, formatShellWords, toOneLine } from '@das/kernel';
import { contains, getName, listAncestors, listNamesBelow } from '../path-names.js';
import type { Omission, Size } from './project-choice.js';

/** A note has at most this number of entries in its list of paths. */
const shownMax = 5;
/** Items most probably miss what stays for the first of these reasons. */
const reasons: readonly Omission['reason'][] = ['large', 'link', 'busy', 'closed', 'ignored', 'private'];
/** Programs create these by themselves, and no item misses them. */
const unimportant =
  /\/(__pycache__|\.(mypy|pytest|ruff)_cache|\.DS_Store|\.das|\.dasignore|\.idea|\.vscode)$|\.py[co]$/;

/** What stays of the project of a job. */
export interface Remainder {
  /** The most important comes first. */
  readonly omissions: readonly Omission[];
  /** The working directory. */
  readonly folder: string;
  /** Returns whether `--include` of this path could send credentials. People paste a flag without reading it, so no note offers that. */
  readonly isSecret: (path: string) => boolean;
}

/** Returns the omissions that the person should know, the most important first. */
export const rankOmissions = (omissions: readonly Omission[]): Omission[] =>
  omissions
    .filter(({ path }) => !unimportant.test(path))
    .sort((one, other) => reasons.indexOf(one.reason) - reasons.indexOf(other.reason));

/** Returns the note that says how much travels. */
export function formatProjectNote({ bytes, entries }: Size, remainder: Remainder): string {
  const amount = `hosts get ${entries} ${entries === 1 ? 'file' : 'files'} of your project (${formatBytes(bytes)})`;
  return remainder.omissions.length === 0 ? amount : `${amount}. ${formatRemainder(remainder)}`;
}

/** `error` is the line in which an item has reported a missing file. It comes from a host, so it only decides the order. */
export function formatMissingAdvice(node: string, error: string, remainder: Remainder): string {
  const words = new Set(error.split(/[\s/'"`‘’:,]+/));
  const isMentioned = ({ path }: Omission): number => Number(words.has(getName(path)));
  const omissions = remainder.omissions.toSorted((one, other) => isMentioned(other) - isMentioned(one));
  return `an item on ${node} reports a missing file. ${formatRemainder({ ...remainder, omissions })}`;
}

function formatRemainder({ omissions, folder, isSecret }: Remainder): string {
  const paths = [...new Set(omissions.map(({ path }) => toOneLine(toRelative(path, folder))))];
  const text = `Except for what your command names, ${formatList(paths, shownMax)} ${paths.length === 1 ? 'stays' : 'stay'} here`;
  const offered = omissions
    .slice(0, shownMax - 1)
    .find(({ path, reason }) => reason !== 'busy' && toOneLine(path) === path && !isSecret(path));
  if (offered === undefined) return text;
  // A pattern would name each of its matches, and so permit the keys among them.
  const value = offered.isPattern === true ? 'FILE' : formatShellWords([toRelative(offered.path, folder)]);
  return `${text}; to send more, add --include ${value}`;
}

function toRelative(path: string, folder: string): string {
  const ancestors = listAncestors(folder);
  const steps = ancestors.findIndex((one) => contains(one, path));
  return [...Array<string>(steps).fill('..'), ...listNamesBelow(ancestors[steps]!, path)].join('/') || '.';
}
