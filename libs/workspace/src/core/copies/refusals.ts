import type { CopyRefusal, CopySettings } from '@das/contracts';
import { getParent, shortenPath } from '../path-names.js';
import { isNeverWritable } from './zones.js';

/** `message` completes "The node left the job, because". */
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

const inPlace = 'Such items need a node that shares your files';

/** Advises the narrowest `--include` that helps. `shown` and `parent` are abbreviated. */
function explainWrite(path: string, shown: string, parent: string): readonly [message: string, hint: string] {
  if (isNeverWritable(path)) return [`an item writes ${shown}, which no copy may change`, inPlace];
  const isInProject = !/^[~/]/.test(shown);
  const place = isInProject ? 'which a copy may not change' : 'outside the project';
  const granted = isInProject || ['~', '/'].includes(parent) ? shown : parent;
  return [`an item writes ${shown}, ${place}`, `To get it, add --include ${granted}`];
}

/** Returns the reason for a refusal, and its remedy. `folders` is unknown before the first reply of a job. */
export function explainRefusal({ kind, path = '/', detail = '' }: CopyRefusal, folders?: Folders): RefusalText {
  const show = (one: string): string => (folders === undefined ? one : abbreviate(one, folders));
  const [shown, parent] = [show(path), show(getParent(path))];
  const texts: Record<CopyRefusal['kind'], readonly [message: string, hint: string]> = {
    read:
      detail === 'hidden'
        ? [`an item reads ${shown}, which never leaves this machine`, inPlace]
        : [`an item reads ${shown}, which stays on this machine`, `To send it, add --include ${shown}`],
    write: explainWrite(path, shown, parent),
    changed: [`${shown} has changed while an item used it`, 'Give each item its own file'],
    shared: [`several items change ${shown}`, 'Give each item its own file'],
    leftover: [`an item leaves ${shown} behind`, 'Write it into the project, or delete it'],
    unsupported: [path === '/' ? `an item ${detail}` : `an item ${detail} (${shown})`, inPlace],
    named:
      detail === 'localhost'
        ? ['the job names localhost, which is another machine there', 'Use the name of this machine']
        : [`the job names ${detail}, which stays on this machine`, `To send it, add --env ${detail}`],
    submitterDisk: [`this machine cannot store ${shown} (${detail})`, 'Make room on the disk'],
    nodeDisk: ['its disk is full', 'Make room on its disk'],
  };
  const [message, hint] = texts[kind];
  return { message, hint };
}
