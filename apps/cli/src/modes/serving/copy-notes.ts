import { shortenPath } from '@das/workspace';

/** The access of a node that begins to run a job on a copy. */
interface CopyStart {
  readonly node: string;
  readonly workFolders: readonly string[];
}

/** `--files` can grant many folders, which would hide the message. */
const foldersShownMax = 3;

/** Returns the note that announces a node, with the folders that it can change. */
export function formatCopyNote({ node, workFolders }: CopyStart, home: string): string {
  const outermost = workFolders.filter((path) => !workFolders.some((other) => path.startsWith(`${other}/`)));
  const folders = outermost.slice(0, foldersShownMax).map((path) => shortenPath(path, home));
  const more = outermost.length > foldersShownMax ? ` and ${outermost.length - foldersShownMax} more` : '';
  const writes = folders.length === 0 ? '' : `, as well as ${folders.join(', ')}${more}`;
  return `${node} can now run items. It can read your software, settings and variables, and the paths in your command. It can change the paths that items name${writes}.`;
}
