import type { Draft } from './draft.js';

/** Maximum size of a code bundle (bytes). Only the command line can send larger files, because it lists them by their digests. */
const bundleBytesMax = 64 * 1024 * 1024;

/** Returns the path of a selected file. If the user selected a folder, the path begins with the name of this folder. */
export const getFilePath = (file: File): string => file.webkitRelativePath || file.name;

/** Returns the selected files and folders, as a command line would name them. */
export const listRoots = (files: readonly File[]): string[] => [
  ...new Set(files.map((file) => getFilePath(file).replace(/\/.*/s, ''))),
];

/**
 * Packs the included files with the script. Returns the archive, and the field `code` of the submission that refers to it.
 * @throws Error with a message for the user if the files cannot be included.
 */
export async function packIncluded(
  { kind, filename, text }: Pick<Draft, 'kind' | 'filename' | 'text'>,
  code: object,
  included: readonly File[],
): Promise<{ readonly code: object; readonly archive: Blob }> {
  const isScript = kind !== 'command';
  if (isScript && 'entry' in code)
    throw new Error('The code of the old job has several files. Enter a script, or remove the included files.');
  if (isScript && included.some((file) => getFilePath(file) === filename))
    throw new Error(`An included file has the name of the script, ${filename}. Rename the script.`);
  const files = included.map((file): [string, Blob] => [getFilePath(file), file]);
  if (isScript) files.push([filename, new Blob([text])]);
  if (files.reduce((sum, [, { size }]) => sum + size, 0) > bundleBytesMax)
    throw new Error('The page includes at most 64 MiB. The command line below the form includes files of any size.');
  const read = async ([path, file]: [string, Blob]) => [path, new Uint8Array(await file.arrayBuffer())] as const;
  const [{ zipSync }, contents] = await Promise.all([import('fflate'), Promise.all(files.map(read))]);
  // With a fixed time, a repeated submission has the same bytes.
  const archive = new Blob([zipSync(Object.fromEntries(contents), { level: 0, mtime: '2000-01-01' })]);
  return { code: isScript ? { filename, entry: filename } : { ...code, bundle: undefined }, archive };
}

/** Returns the files that the user has selected, and empties the field. Otherwise the browser reports no change for the same file. */
export function takeFiles(field: HTMLInputElement): File[] {
  const files = [...(field.files ?? [])];
  field.value = '';
  return files;
}

/** A browser refuses to read a file that has changed since it was selected. @throws Error with a message for the user in this case. */
export async function checkUnchanged(files: readonly File[]): Promise<void> {
  for (const file of files) {
    const reader = file.stream().getReader();
    await reader.read().catch(() => {
      throw new Error(`${getFilePath(file)} has changed on the disk since you selected it. Select it again.`);
    });
    await reader.cancel();
  }
}
