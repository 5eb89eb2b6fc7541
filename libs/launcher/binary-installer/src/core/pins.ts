import { removeDuplicates } from '@das/kernel';

/** A published package, with the checksum that it must have. */
export interface Archive {
  /** Public addresses of the same bytes, in the order in which they are tried. The first one ends with the name of the file. */
  readonly urls: readonly [string, ...string[]];
  readonly sha256: string;
  readonly bytes: number;
}

/** The rules that cut a program out of its packages. A path stands for a file, or for a folder with everything in it. */
export interface ExtractionRules {
  /** New names for paths of the packages. The other rules use the new names. */
  readonly move?: Readonly<Record<string, string>>;
  readonly keep: readonly string[];
  /** Exceptions from `keep`. */
  readonly drop?: readonly string[];
}

/** One build of a program in lock.json. */
export interface Pin extends ExtractionRules {
  /** The name of its folder: program, version, architecture, and a digest of everything that determines its content. */
  readonly id: string;
  /** The file that shows, with `--version`, that the program runs. A library has none. */
  readonly main?: string;
  /** Text to append to files, by path. A new file is executable. */
  readonly append?: Readonly<Record<string, string>>;
  readonly archives: readonly Archive[];
}

/** The content of lock.json: the builds by `process.arch` and by name. */
export type Lock = Readonly<Record<string, Readonly<Record<string, Pin>> | undefined>>;

/** The repositories that a mirror can replace, by the variable that names the mirror. */
export const repositories = {
  DAS_CONDA_MIRROR: 'https://conda.anaconda.org/conda-forge',
  DAS_DEBIAN_MIRROR: 'https://deb.debian.org/debian',
} as const;

/** Returns the name under which a person saves an archive. */
export const getFileName = ({ urls: [url] }: Archive): string => url.slice(url.lastIndexOf('/') + 1);

/** Returns the addresses to try. A mirror replaces all public ones, because its user may not be allowed to contact them. */
export function listAddresses({ urls }: Archive, env: Readonly<Record<string, string | undefined>>): readonly string[] {
  for (const [variable, base] of Object.entries(repositories)) {
    const mirror = env[variable]?.replace(/\/$/, '');
    if (mirror && urls[0].startsWith(`${base}/`)) return [mirror + urls[0].slice(base.length)];
  }
  return urls;
}

/** Returns the archives of several programs. Programs share libraries, so each archive appears once. */
export const listArchives = (pins: readonly Pin[]): Archive[] =>
  removeDuplicates(
    pins.flatMap(({ archives }) => archives),
    ({ sha256 }) => sha256,
  );

/** Returns the total size of archives (bytes). */
export const sumBytes = (archives: readonly Archive[]): number => archives.reduce((sum, { bytes }) => sum + bytes, 0);

const isWithin = (path: string, outer: string): boolean => path === outer || path.startsWith(`${outer}/`);

/** Returns the path that an entry of a package has in the folder of the program, or undefined if the program does not need it. */
export function placeEntry(entry: string, { move = {}, keep, drop = [] }: ExtractionRules): string | undefined {
  const old = entry.replace(/^\.\//, '');
  const [from = '', to = ''] = Object.entries(move).find(([outer]) => isWithin(old, outer)) ?? [];
  const path = to + old.slice(from.length);
  const isListed = (paths: readonly string[]): boolean => paths.some((outer) => isWithin(path, outer));
  return isListed(keep) && !isListed(drop) ? path : undefined;
}
