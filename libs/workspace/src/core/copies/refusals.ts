import type { CopyRefusal, CopySettings } from '@das/contracts';
import { formatShellWords } from '@das/kernel';
import { contains, getParent, listAncestors, shortenPath } from '../path-names.js';
import { sharedInHome } from './home-places.js';
import { isNeverWritable, temporaryFolders } from './zones.js';

/** The file in the home with the paths that a person permits for all jobs. */
export const includeFile = '.config/das/include';

/** `message` completes "The node cannot run the item, because". `hint` is empty if only the submitter's machine can run it. */
export interface RefusalText {
  readonly message: string;
  readonly hint: string;
}

type Folders = Pick<CopySettings, 'folder' | 'home'>;

/** Writes a path as the submitter would type it. */
function abbreviate(path: string, { folder, home }: Folders): string {
  if (folder !== home && path.startsWith(`${folder}/`)) return path.slice(folder.length + 1);
  return shortenPath(path, home);
}

const quotePath = (path: string): string =>
  path.startsWith('~/') ? `~/${formatShellWords([path.slice(2)])}` : formatShellWords([path]);

const noRemedy = '';

/** Returns the folder that a program needs if it uses a path. Returns undefined if that would be a folder of all programs. */
function findNeededPlace(path: string, isFolder: boolean, home: string): string | undefined {
  const shared = [...sharedInHome.map((name) => `${home}/${name}`), ...temporaryFolders];
  const isNarrow = (one: string): boolean => !contains(one, home) && !shared.includes(one);
  const narrow = listAncestors(path).filter(isNarrow);
  // A program keeps its state below one folder, and uses several folders of its installation.
  if (path.startsWith(`${home}/.`)) return narrow.at(-1);
  const installation = /^(.+?)\/(s?bin|lib\w*|share)\/./.exec(path)?.[1] ?? '';
  return narrow.includes(installation) ? installation : ((isFolder ? undefined : narrow[1]) ?? narrow[0]);
}

/** Explains a read or a write beyond the table. `detail` is `folder`, or that of `PathFacts.secret`. */
function explainAccess({ kind, path = '/', detail }: CopyRefusal, folders: Folders): readonly [string, string] {
  const event = `an item ${kind}s ${abbreviate(path, folders)}`;
  if (detail === 'hidden') return [`${event}, which never leaves your machine`, noRemedy];
  if (kind === 'write' && isNeverWritable(path)) return [`${event}, which only your machine may change`, noRemedy];
  // The names of temporary files differ each time, so no option could permit them.
  if (
    kind === 'write' &&
    detail === undefined &&
    folders.folder === folders.home &&
    /^~\/[^./][^/]*$/.test(shortenPath(path, folders.home))
  )
    return [`${event}, and your home is no project`, 'Move the files into a folder, and run the job there'];
  const place = detail === 'credential' ? path : findNeededPlace(path, detail === 'folder', folders.home);
  const ending = kind === 'write' ? ':rw' : '';
  const option = `add --include ${quotePath(abbreviate(place ?? '/', folders))}${ending}`;
  // A newline in a name would permit a second path.
  const line = quotePath(shortenPath(place ?? '/', folders.home).replaceAll('\n', '?')) + ending;
  const saving = `for all jobs: mkdir -p ~/${getParent(includeFile)}; printf '%s\\n' ${line} >> ~/${includeFile}`;
  if (detail === 'credential')
    return [`${event}, which can contain credentials`, `To give these credentials to other machines, ${option}`];
  const [verb, aim] = kind === 'write' ? ['change', 'permit'] : ['read', 'send'];
  const hint = `To ${aim} it${path.startsWith(`${folders.home}/.`) ? ', with any secret in it' : ''}, ${option} (${saving})`;
  return [`${event}, which other machines may not ${verb}`, place === undefined ? noRemedy : hint];
}

/** Returns the reason for a refusal, and its remedy. `folders` is unknown before the first reply of a job. */
export function explainRefusal(refusal: CopyRefusal, folders: Folders = { folder: '/', home: '/' }): RefusalText {
  const { kind, path = '/', detail = '' } = refusal;
  const shown = abbreviate(path, folders);
  const texts: Record<CopyRefusal['kind'], readonly [message: string, hint: string]> = {
    read: explainAccess(refusal, folders),
    write: explainAccess(refusal, folders),
    changed: [`${shown} has changed while an item used it`, 'Give each item its own file'],
    shared:
      detail === 'open'
        ? [`an item overwrites ${shown}, which another process has open`, 'Give each item its own file']
        : [`an item locks ${shown}, and other machines cannot see that lock`, noRemedy],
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
  };
  const [message, hint] = texts[kind];
  return { message, hint };
}
