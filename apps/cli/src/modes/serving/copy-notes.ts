import { shortenPath } from '@das/workspace';

/** The access of a node that begins to run a job on a copy. */
interface CopyStart {
  readonly node: string;
  readonly workFolders: readonly string[];
  readonly secretVariables: readonly string[];
}

/** `--files` can grant many folders, which would hide the message. */
const foldersShownMax = 3;

/** Returns the notes about the folders that a node can reach, and the variables that it lacks. */
export function listCopyNotes({ node, workFolders, secretVariables }: CopyStart, home: string): string[] {
  const outermost = workFolders.filter((path) => !workFolders.some((other) => path.startsWith(`${other}/`)));
  const folders = outermost.slice(0, foldersShownMax).map((path) => shortenPath(path, home));
  const more = outermost.length > foldersShownMax ? ` and ${outermost.length - foldersShownMax} more` : '';
  const writes = folders.length === 0 ? '' : `, and read and write ${folders.join(', ')}${more}`;
  const start = `${node} runs items on a copy: it fetches the files that they read, and returns those that they write. It can read your software${writes}.`;
  const [secret] = secretVariables;
  if (secret === undefined) return [start];
  const names = secretVariables.join(', ');
  return [start, `these variables look secret, and stay on this machine: ${names}. To send one, add --env ${secret}`];
}
