/* The paths of the files of `--results`, as in GNU parallel. */

export type ResultPaths = Readonly<Record<'stdout' | 'stderr' | 'seq', string>>;

const inFolder = (folder: string): ResultPaths => ({
  stdout: `${folder}stdout`,
  stderr: `${folder}stderr`,
  seq: `${folder}seq`,
});

/** Returns the paths for a name whose placeholders are replaced. With a slash at its end, it is a folder. */
export const nameResultFiles = (name: string): ResultPaths =>
  name.endsWith('/') ? inFolder(name) : { stdout: name, stderr: `${name}.err`, seq: `${name}.seq` };

/** Returns the paths `ROOT/NAME/VALUE/NAME/VALUE/…`. The pairs are sorted by their names, which are numbers without a header. */
export function nameResultFolder(
  root: string,
  pairs: ReadonlyArray<readonly [name: string, value: string]>,
): ResultPaths {
  const sorted = pairs.toSorted(([a], [b]) => Number(a) - Number(b) || (a < b ? -1 : Number(a > b)));
  return inFolder(`${[root, ...sorted.flat().map(toFolderName)].join('/')}/`);
}

const nameBytesMax = 255;

/** GNU parallel leaves `..` unchanged. Here no item can lead out of the root. */
function toFolderName(text: string): string {
  const chars = Array.from(
    text
      .replaceAll('\\', '\\\\')
      .replaceAll('/', '\\_')
      .replace(/^\.\.$/, '\\..'),
  ).slice(0, nameBytesMax);
  while (Buffer.byteLength(chars.join('')) > nameBytesMax) chars.pop();
  return chars.join('');
}
