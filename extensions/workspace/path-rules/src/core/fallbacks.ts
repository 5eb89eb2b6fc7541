import type { FallbackReason, FallbackTopic } from '@das/contracts';
import type { RemoteSettings } from '@das/contracts/file-protocol';
import { formatShellWords, toOneLine, contains, listAncestors, listNamesBelow, shortenPath } from '@das/kernel';
import { sharedInHome, temporaryFolders } from '@das/private-files/core';
import { isNeverWritable } from './zones.js';

/** `message` completes "The node cannot run the item, because". `hint` is empty if the node knows no remedy. */
export interface FallbackText {
  readonly message: string;
  readonly hint: string;
  readonly topic: FallbackTopic;
}

type Folders = Pick<RemoteSettings, 'folder' | 'home'>;

/** Writes a path as the submitter would type it. */
function abbreviate(path: string, { folder, home }: Folders): string {
  if (folder !== home && path.startsWith(`${folder}/`)) return path.slice(folder.length + 1);
  return shortenPath(path, home);
}

const quotePath = (path: string): string =>
  path.startsWith('~/') ? `~/${formatShellWords([path.slice(2)])}` : formatShellWords([path]);

type Text = readonly [message: string, hint: string];

const noRemedy = '';
const gitHint = 'Run Git once before or after the job, and not in its items';
const lockHint = 'Give each item its own build folder or file, for example with the number of the item in its name';
const journalHint = 'Give each item its own database, and let every program close it before it exits';
const busyHint = 'Close the programs that use it. If no item needs it, list it in .dasignore';
const clashHint =
  'If several items write this file, results can be wrong: give each its own file, and run all again. An edit of your own does no harm';
const editHint =
  'Either another item writes it, or you or a program changed it. In the first case, give each item its own file';

/** Returns the place that a program needs if it uses a path. Returns undefined if that would be a folder of all programs. */
function findNeededPlace(
  { kind, path = '/', detail }: FallbackReason,
  home: string,
  earlier: readonly string[],
): string | undefined {
  const shared = [...sharedInHome.map((name) => `${home}/${name}`), ...temporaryFolders];
  const isNarrow = (one: string): boolean => !contains(one, home) && !shared.includes(one);
  const narrow = listAncestors(path).filter(isNarrow);
  // A program keeps its state below one folder.
  if (path.startsWith(`${home}/.`)) return narrow.at(-1);
  if (kind === 'read') {
    const countOthers = (folder: string): number =>
      earlier.filter((one) => contains(folder, one) && !contains(path, one)).length;
    // Each step upwards reveals more, so it needs one more path that items have read there.
    return narrow.find((folder, steps) => steps > 0 && countOthers(folder) >= steps) ?? narrow[0];
  }
  // A program changes several folders of its installation.
  const installation = /^(.+?)\/(s?bin|lib\w*|share)\/./.exec(path)?.[1] ?? '';
  return narrow.includes(installation) ? installation : ((detail === 'folder' ? undefined : narrow[1]) ?? narrow[0]);
}

/** Returns why no option permits a read or a write, with another remedy. `detail` is `folder`, or the detail in `PathFacts.secret`. */
function findBar({ kind, path = '/', detail }: FallbackReason, { folder, home }: Folders): Text | undefined {
  if (detail === 'hidden') return ['which never leaves your machine', noRemedy];
  if (kind !== 'write') return undefined;
  if (isNeverWritable(path))
    return ['which only your machine may change', /\/\.git(\/|$)/.test(path) ? gitHint : noRemedy];
  // The names of temporary files differ each time, so no option could permit them.
  return detail === undefined && folder === home && /^~\/[^./][^/]*$/.test(shortenPath(path, home))
    ? ['and your home is no project', 'Move the files into a folder, and run the job there']
    : undefined;
}

/** An access that an item has needed, and the value of `--include` that permits it. */
export interface Include {
  /** For example `reads ~/styles/report.css`. */
  readonly access: string;
  /** The path, quoted for a shell. It is valid in every folder. */
  readonly place: string;
  /** The place as an absolute path. It is missing in the oldest stored hints, which 0.3.0 has not converted. */
  readonly path?: string;
  readonly isWritten: boolean;
  /** `hidden`: the place belongs to a program, which can keep secrets there. */
  readonly risk?: 'credential' | 'hidden' | undefined;
}

/** Returns how the submitter can permit a refused read or write. Returns undefined if no flag does that. `earlier`: the private paths that items have read. */
export function findInclude(
  fallback: FallbackReason,
  folders: Folders,
  earlier: readonly string[] = [],
): Include | undefined {
  const { kind, path = '/', detail } = fallback;
  const { home } = folders;
  if ((kind !== 'read' && kind !== 'write') || findBar(fallback, folders) !== undefined) return undefined;
  const place = detail === 'credential' ? path : findNeededPlace(fallback, home, earlier);
  // A node chooses the name. It must neither control the terminal, nor become a pattern that permits other paths.
  // The file service checks that an ordinary file to read exists, and an existing path is never a pattern.
  const forbidden = kind === 'read' && detail !== 'credential' ? /:rw$/ : /[*?[{]|:rw$/;
  if (place === undefined || toOneLine(place) !== place || forbidden.test(place)) return undefined;
  return {
    access: `${kind}s ${toOneLine(quotePath(abbreviate(path, folders)))}`,
    place: quotePath(shortenPath(place, home)),
    path: place,
    isWritten: kind === 'write',
    risk: detail === 'credential' ? detail : path.startsWith(`${home}/.`) ? 'hidden' : undefined,
  };
}

/** The text has no `--include`, because only the submitter's own machine may give that advice. */
function explainAccess(fallback: FallbackReason, folders: Folders): Text {
  const { kind, path = '/', detail } = fallback;
  const rule =
    detail === 'credential'
      ? 'can contain credentials'
      : `other machines may not ${kind === 'write' ? 'change' : 'read'}`;
  const [reason, hint] = findBar(fallback, folders) ?? [`which ${rule}`, noRemedy];
  return [`an item ${kind}s ${abbreviate(path, folders)}, ${reason}`, hint];
}

/** Returns a value for `--return` that covers a file, and probably the files of the other items: its outermost folder, or a pattern. */
function findReturnValue(path: string, { folder, home }: Folders): string {
  const shared = listAncestors(folder).find((one) => contains(one, path))!;
  if (shared !== folder && contains(shared, home)) return shortenPath(path, home);
  const [name = '', ...inner] = listNamesBelow(shared, path);
  const way = '../'.repeat(listNamesBelow(shared, folder).length) || (name.startsWith('-') ? './' : '');
  // The items of a sweep differ in a number, as in `loss-0.1.json`.
  return way + (inner.length > 0 ? name : name.replace(/(?<![a-z\d])\d+(\.\d+)*/gi, '*'));
}

function explainChange(shown: string, detail: string, returnHint: string): Text {
  if (detail === 'unsent')
    return [`an item writes ${shown}, which exists on your machine but was not sent`, returnHint];
  if (detail !== 'written') return [`${shown} has changed while an item used it`, editHint];
  return [`an item writes ${shown}, which another item or program has changed at the same time`, clashHint];
}

function explainSharing(shown: string, detail: string): Text {
  if (detail === 'open') return [`an item overwrites ${shown}, which another process has open`, clashHint];
  if (detail === 'busy')
    return [`the database ${shown} is in use on your machine, or has an unfinished journal`, busyHint];
  if (detail === 'journal')
    return [`an item uses the database ${shown}, whose journal is still in use or was left behind`, journalHint];
  return [`an item locks ${shown}, and other machines cannot see that lock`, lockHint];
}

/** Returns the texts for a host that uses its own programs. */
const explainTransfer = ({ path = '/', detail = '' }: FallbackReason, shown: string, returnHint: string) =>
  ({
    elsewhere: [
      `an item names ${path}, which would mean something else there`,
      path.startsWith('/') ? 'Use a path relative to your folder' : 'Use a name or an address that both machines reach',
    ],
    oversized: [`an item names ${shown} (${detail}), which is too large for it`, 'Name only the files that items need'],
    unnamed: [`an item changes ${shown}, which no placeholder names`, returnHint],
    removed: [
      `an item moves or deletes ${shown}, and its content could stay there`,
      'Let the items keep their inputs, as with gzip -k, and delete these after the job',
    ],
    missing: [`a file is missing there: ${detail}`, 'If your machine has it, add it with --include'],
    undecided: [
      `${shown} is private, so items would run without it there`,
      'List it in .dasignore if no item needs it, or send it with --include. For all results in a folder such as out, list out/* or add --include out',
    ],
  }) satisfies Record<string, Text>;

function classify(fallback: FallbackReason, folders: Folders, hint: string): FallbackTopic {
  const { kind, detail = '' } = fallback;
  const isClash = (kind === 'changed' && detail === 'written') || (kind === 'shared' && detail === 'open');
  if (isClash) return { kind: 'clash', topic: '' };
  // These details differ from item to item, and the job needs only one note.
  if (kind === 'missing' || kind === 'oversized' || kind === 'unnamed') return { kind: 'refused', topic: kind };
  if (findInclude(fallback, folders) !== undefined) return { kind: 'access', topic: kind };
  return { kind: 'refused', topic: `${kind} ${detail} ${hint}` };
}

/** Returns the hint that lets a host with its own programs change a file. */
export const suggestReturn = (path: string, folders: Folders): string =>
  `If each item writes its own files, add --return ${quotePath(findReturnValue(path, folders))}`;

/** Returns the reason for a fallback, and its remedy. `folders` is unknown before the first reply of a job. */
export function explainFallback(fallback: FallbackReason, folders: Folders = { folder: '/', home: '/' }): FallbackText {
  const { kind, path = '/', detail = '' } = fallback;
  const shown = abbreviate(path, folders);
  const returnHint = suggestReturn(path, folders);
  const texts: Record<FallbackReason['kind'], Text> = {
    read: explainAccess(fallback, folders),
    write: explainAccess(fallback, folders),
    changed: explainChange(shown, detail, returnHint),
    shared: explainSharing(shown, detail),
    leftover: [`an item leaves ${shown} behind`, 'Write it into the project, or delete it'],
    unsupported: [path === '/' ? `an item ${detail}` : `an item ${detail} (${shown})`, noRemedy],
    untrusted: ['you have not run das login --trust for this cluster', 'Run it, or use --sandbox'],
    submitterDisk: /^E(ACCES|PERM|ROFS)$/.test(detail)
      ? [`you lack the right to change ${shown} (${detail})`, 'Check its mode and its owner, and those of its folder']
      : [
          `your machine cannot store ${shown} (${detail})`,
          /^E(NOSPC|DQUOT)$/.test(detail) ? 'Make room on your disk' : noRemedy,
        ],
    nodeDisk: ['its disk is full', 'Make room on its disk'],
    ...explainTransfer(fallback, shown, returnHint),
  };
  const [message, hint] = texts[kind];
  return { message, hint, topic: classify(fallback, folders, hint) };
}
