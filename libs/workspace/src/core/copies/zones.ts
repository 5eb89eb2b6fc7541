/* Decides what a node that runs a copy may do with each path of the submitter (ADR 105). All paths are absolute, and their folders are no links. */
import type { FileEntry, PathFacts, Zone } from '@das/contracts';
import { contains, getName, getParent, listAncestors } from '../path-names.js';
import { type TestedFile, isCredential } from './credentials.js';

/** The roles that a place can have. A role also covers all below the place, except for `stem` and `fresh`. */
export const roles = [
  'home',
  /** The homes of other users. */
  'foreign',
  /** The modes of this folder, and of those above it, do not count. */
  'open',
  /** The credentials of `das`. */
  'sealed',
  'credential',
  'software',
  /** Items change this software, so answers about it hold for one part. */
  'changing',
  'cache',
  /** `--include`, with or without `:rw`. */
  'included',
  /** `--include PATH:rw`. */
  'writable',
  'project',
  'work',
  /** The path of a file that an item names, without its last extension. */
  'stem',
  /** New names in this folder are work. */
  'fresh',
  /** A word of the command. */
  'named',
] as const;
export type Role = (typeof roles)[number];

/** The places of one job. They follow from its proof and from this machine, and never from a request. */
export type PathRules = Readonly<Record<Role, ReadonlySet<string>>>;

/** The state of a path on the disk. */
export interface PathTraits extends TestedFile {
  /** Undefined if nothing was found. */
  readonly kind: FileEntry['kind'] | undefined;
  /** For a missing path: the innermost folder above it that exists. */
  readonly freeIn?: string | undefined;
  /** The innermost part of the path whose mode keeps out some other accounts. */
  readonly closedAt?: string | undefined;
  /** The innermost part of the path whose mode admits only its owner. */
  readonly ownerOnlyAt?: string | undefined;
  /** The file has another hard link in a place with credentials. */
  readonly isLinkedCredential: boolean;
}

/** The decision on a path. With `isAbsent`, the service reports that the path does not exist. */
export type Access = Pick<PathFacts, 'zone' | 'secret'> & { readonly isAbsent?: true };

type Find = (role: Role) => string | undefined;

/** The names of the files that the file service has not yet moved into place begin with this text. */
export const stagedPrefix = '.das-staged-';
/** The folders in which everyone creates temporary files. */
export const temporaryFolders: readonly string[] = ['/tmp', '/var/tmp'];
/** These folders of a home contain the data of all programs. */
export const sharedInHome: readonly string[] = ['.config', '.cache', '.local', '.local/share', '.local/state'];

/** `.das` is the home of a cluster. */
const neverServed = /^\/(proc|sys|dev|run\/(user|secrets|credentials))(\/|$)|\/\.das(\/|$)/;
/** Package managers install into the excepted folders. Cargo and uv keep locks in `.package-cache` and `.lock`. */
const cacheInSoftware =
  /\/node_modules\/\.(?!bin|pnpm|store|prisma|package-lock|modules|yarn)|\/\.([\w-]+-cache[\w-]*|lock)$/;

/** Returns the folder of the operating system that contains a path. */
export const findSystemFolder = (path: string): string | undefined =>
  /^\/(usr|s?bin|lib(x?\d+)?|opt|nix|snap|var\/(lib|cache)|etc)(?=\/|$)/.exec(path)?.[0];

/** Returns whether a path lies in a folder into which no option lets a job write (ADR 28). */
export const isNeverWritable = (path: string): boolean => /\/\.(git|das)(\/|$)/i.test(path);

/** Returns whether the name of a missing path in a folder of software can give it another zone than its neighbours have. */
export const hasOwnZone = (path: string): boolean => /\/(\.[^/]*|__pycache__|\.cache\/dconf)$/.test(path);

/** Returns what a node may do with a path. The first rule that fits decides. */
export function decideAccess(rules: PathRules, path: string, traits: PathTraits): Access {
  const ancestors = listAncestors(path);
  const find: Find = (role) => ancestors.find((folder) => rules[role].has(folder));
  // Even the links in /proc reveal the arguments and the files of other processes.
  if (path.startsWith('/proc/')) return { zone: 'hidden' };
  if (path.includes(`/${stagedPrefix}`)) return { zone: 'private', isAbsent: true };
  if (neverServed.test(path) || find('sealed')) return { zone: 'private', secret: { path, detail: 'hidden' } };
  const software = findSoftware(find, path, traits);
  const isSecret = (): boolean => traits.isLinkedCredential || isCredential(path, traits, software !== undefined);
  const place = find('credential') ?? (traits.kind === 'file' && isSecret() ? path : undefined);
  if (place !== undefined && !contains(place, find('included') ?? '/'))
    return { zone: 'private', secret: { path: place, detail: 'credential' } };
  const zone = software === undefined ? decideData(rules, find, path, traits) : 'software';
  // Java lists the command lines of all its processes here. Programs do without a cache, so a private one can be missing.
  if (path.startsWith('/tmp/hsperfdata_')) return { zone: 'cache', isAbsent: true };
  // Without XDG_RUNTIME_DIR, which no copy has, each program of GNOME keeps a flag here.
  if (ancestors.some((folder) => getName(folder) === '__pycache__' || folder.endsWith('/.cache/dconf')))
    return { zone: 'cache', ...(zone === 'private' && { isAbsent: true }) };
  if (zone !== 'software') return { zone };
  if (cacheInSoftware.test(path) || (software === '/var/cache' && find('cache'))) return { zone: 'cache' };
  return { zone: find('changing') ? 'readable' : zone };
}

/** Returns the root of the software that contains a path. A project, a home or `--include PATH:rw` within that root is no software. */
function findSoftware(find: Find, path: string, { closedAt }: PathTraits): string | undefined {
  const root = find('software') ?? (closedAt === undefined ? findSystemFolder(path) : undefined);
  const exceptions = (['project', 'writable', 'home', 'foreign'] as const).map(find);
  return root === undefined || exceptions.some((inner) => inner && contains(root, inner)) ? undefined : root;
}

function decideData(rules: PathRules, find: Find, path: string, traits: PathTraits): Zone {
  const { freeIn = '', closedAt, ownerOnlyAt } = traits;
  const home = find('home');
  const isHidden = home !== undefined && path.startsWith(`${home}/.`);
  const root = find('work') ?? find('project');
  const isNew = rules.fresh.has(freeIn) && !(isHidden && freeIn === home);
  const isWork = root !== undefined || isNew || (traits.kind !== 'folder' && hasStem(rules, path));
  if (find('writable') || (isWork && !isHidden)) return isNeverWritable(path) ? 'readable' : 'work';

  const word = find('named') ?? root;
  const isNamed = find('included') ?? (word && (ownerOnlyAt === undefined || contains(ownerOnlyAt, word)));
  const isClosed = closedAt !== undefined && !contains(closedAt, find('open') ?? '/');
  const isPersonal = home === undefined ? find('foreign') !== undefined && !find('open') : !isHidden;
  if (!isNamed && (isClosed || isPersonal)) return 'private';
  // The person expects the changes of a path that the job names, so they are never discarded.
  if (isWork) return 'readable';
  if (find('cache')) return 'cache';
  return isHidden ? 'state' : 'readable';
}

/** `a.b.en.srt` has the stem of `a.b.mp4`. */
function hasStem({ stem }: PathRules, path: string): boolean {
  const folderChars = getParent(path).length;
  for (let end = path.length; end > folderChars + 1; end = path.lastIndexOf('.', end - 1))
    if (stem.has(path.slice(0, end))) return true;
  return false;
}
