/* The rules for the paths of a workspace job. */

/**
 * Returns the path of a file that a folder or a pattern contains, as a shell would expand it. `base` is the folder or the fixed part of the
 * pattern, as the person has typed it.
 */
export const toTypedPath = (base: string, name: string): string =>
  base === '' || base.endsWith('/') ? base + name : `${base}/${name}`;

/** The properties of a file that show a change. The times are in ns. */
export interface FileTimes {
  readonly size: bigint;
  readonly mtimeNs: bigint;
  readonly ctimeNs: bigint;
}

/** Returns a text that changes with a file. A program can restore `mtime`, but not `ctime`. */
export const toStamp = ({ size, mtimeNs, ctimeNs }: FileTimes): string => `${size}:${mtimeNs}:${ctimeNs}`;
