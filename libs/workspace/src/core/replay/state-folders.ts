import { shortenPath } from '../path-names.js';

const foldersMax = 5;
/** The folder of one program: a hidden entry of the home, or an entry of a folder that many programs share. */
const programFolder = /^~\/(\.config\/|\.local\/(share\/|state\/)?)?[^/]+/;

/** Returns the folders that a note names for discarded changes of state. */
export function listStateFolders(paths: readonly string[], home: string): string[] {
  const shown = paths.map((path) => shortenPath(path, home)).map((path) => programFolder.exec(path)?.[0] ?? path);
  const all = [...new Set(shown)];
  const folders = all.filter((folder) => !all.some((other) => other.startsWith(`${folder}/`)));
  return folders.length > foldersMax ? [...folders.slice(0, foldersMax), '…'] : folders;
}
