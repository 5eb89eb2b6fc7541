/* Decides what a remote node may do with each path of the submitter (ADR 29). All paths are absolute, and their folders are no links. */
import type { FileEntry, PathFacts, Zone } from '@das/contracts/file-protocol';
import { contains, getParent, listAncestors } from '@das/kernel';
import {
  type FileUse,
  type TestedFile,
  isCredential,
  searchedBytesMax,
  sharedInHome,
  sourceInSettings,
  findSystemFolder,
} from '@das/private-files/core';
import { isImportable } from './python-modules.js';

/** The roles that a place can have. A role also covers all below the place, except for `allowedFile`, `stem` and `fresh`. */
export const roles = [
  'home', // also the homes of other users
  'sealed', // the credentials of `das`
  'credential',
  'software',
  'closedSoftware', // installed with the umask 077
  'listed', // the settings and caches of known tools
  'cache', // all of ~/.cache, and the listed caches and downloads
  'rebuilt', // a cache whose changes are discarded
  'logs',
  'included', // with or without `:rw`
  'allowedFile', // by the answer to a question
  'allowedFolder',
  'project', // also `--include PATH:rw`
  'work', // a word that depends on the item
  'named', // any other word, or a search path
  'modules', // the folder of a Python script
  'stem', // a file of the work, without its last extension
  'fresh', // a folder whose new names are work
] as const;
export type Role = (typeof roles)[number];

/** The places of one job. They follow from its manifest and from this machine, and never from a request. */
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

/** `.das` is the home of a cluster. */
const neverServed = /^\/(proc|sys|dev|run\/(user|secrets|credentials))(\/|$)|\/\.das(\/|$)/;
/** The history of a repository has every file that was ever committed, with its secrets. The folder `objects` itself only shows a repository. */
const gitHistory = /^(.*?\/\.git)\/(modules\/.+\/)?(objects|lfs|rr-cache)\/./;
/** Cargo and uv keep locks in `.package-cache` and `.lock`. */
const cacheInSoftware =
  /^\/var\/cache\/fontconfig|\/node_modules\/\.(cache|vite|vite-temp|vitest)(\/|$)|\/\.(package-cache(-mutate)?|global-cache|lock)$/;
/** Hugging Face notes there which files a model lacks, also when it downloads nothing. */
const cacheInDownloads = /\/huggingface\/hub\/[^/]+\/\.no_exist(\/|$)/;

/** Returns whether a path lies in a folder into which no option lets a job write (ADR 8). */
export const isNeverWritable = (path: string): boolean => /\/\.(git|das)(\/|$)/i.test(path);

/** Returns whether the name of a missing path in a folder of software can give it another zone than its neighbours have. */
export const hasOwnZone = (path: string): boolean => /\/(\.[^/]*|__pycache__)$/.test(path);

/** Returns what a node may do with a path. The first rule that fits decides. */
export function decideAccess(rules: PathRules, path: string, traits: PathTraits): Access {
  const ancestors = listAncestors(path);
  const find: Find = (role) => ancestors.find((folder) => rules[role].has(folder));
  // Each machine has its own processes. Even the links in /proc reveal their arguments, and Java keeps a second such list.
  if (path.startsWith('/proc/')) return { zone: 'hidden' };
  if (path.startsWith('/tmp/hsperfdata_')) return { zone: 'cache', isAbsent: true };
  if (path.includes(`/${stagedPrefix}`)) return { zone: 'private', isAbsent: true };
  if (neverServed.test(path) || find('sealed')) return { zone: 'private', secret: { path, detail: 'hidden' } };
  const usual = isSoftware(find, path, traits) ? 'software' : decideData(rules, find, path, traits);
  const allowed = usual === 'private' ? decideAllowed(rules, find, path, traits) : undefined;
  const zone = allowed ?? usual;
  if (zone === 'cache' && (find('logs') ?? path) !== path && !find('included')) return { zone, isAbsent: true };
  const isOfTool = find('listed') !== undefined || (allowed === 'state' && traits.bytes <= searchedBytesMax);
  const use = zone === 'software' ? zone : findUse(path, isOfTool && !find('cache'));
  const isSecret = (): boolean => traits.isLinkedCredential || isCredential(path, traits, use);
  const history = zone === 'software' ? undefined : gitHistory.exec(path)?.[1];
  const place = find('credential') ?? history ?? (traits.kind === 'file' && isSecret() ? path : undefined);
  if (place !== undefined && !contains(place, find('included') ?? '/'))
    return { zone: 'private', secret: { path: place, detail: 'credential' } };
  const isBytecode = `${path}/`.includes('/__pycache__/') && (zone !== 'private' || traits.kind === undefined);
  if (find('work')?.includes('/__pycache__')) return { zone };
  return { zone: isBytecode || (zone === 'software' && cacheInSoftware.test(path)) ? 'cache' : zone };
}

function findUse(path: string, isAmongSettings: boolean): FileUse {
  if (!isAmongSettings) return 'data';
  return sourceInSettings.test(path) ? 'source' : 'setting';
}

/** Returns whether a place exists, and no mode below it bars the way to a path. */
const isOpen = (place: string | undefined, barrier = '/'): boolean => place !== undefined && contains(barrier, place);

/** Software stays on the node. So it excludes a secret that `--include` has opened, and a project, a home or an item in its root. */
function isSoftware(find: Find, path: string, { closedAt, ownerOnlyAt, kind }: PathTraits): boolean {
  const root = find('software') ?? (closedAt === undefined ? findSystemFolder(path) : undefined);
  if (root === undefined || find('credential') || (kind === 'file' && find('included') === path)) return false;
  const item = kind && find('software') && find('work');
  if ([find('project'), find('home'), item].some((inner) => inner && contains(root, inner))) return false;
  return isOpen(root, ownerOnlyAt) || find('closedSoftware') !== undefined;
}

function decideData(rules: PathRules, find: Find, path: string, traits: PathTraits): Zone {
  const { kind, freeIn = '', closedAt, ownerOnlyAt } = traits;
  const home = find('home');
  const cache = find('cache');
  const work = find('work');
  const isHidden = home !== undefined && path.startsWith(`${home}/.`);
  const isNew = freeIn !== '' && (rules.fresh.has(freeIn) || hasStem(rules, path, freeIn));
  const isSibling = kind === 'file' && ownerOnlyAt !== path && hasStem(rules, path, getParent(path));
  const isWork = work !== undefined || isNew || (isSibling && getParent(path) === home);
  if (find('project') || (isWork && !isHidden)) return isNeverWritable(path) ? 'readable' : 'work';
  // The person expects the changes of a path that the job names, so they are never discarded.
  if (isNew || isSibling || isOpen(work, ownerOnlyAt) || isOpen(find('named'), ownerOnlyAt)) return 'readable';
  const modules = find('modules');
  if (modules && isOpen(modules, ownerOnlyAt) && isImportable(modules, path, kind === 'folder')) return 'readable';
  if (home === undefined && cache === undefined && closedAt === undefined) return 'readable';

  const listed = find('listed');
  const isListed = cache ? listed !== undefined : isOpen(listed, closedAt) && !(kind === 'file' && closedAt === path);
  // A node may list the folders of all programs, and use the missing names in them for temporary files.
  const folder = kind === 'folder' ? path : freeIn;
  const isShared =
    folder === cache || (isHidden && (folder === home || sharedInHome.includes(folder.slice(home.length + 1))));
  if (!find('included') && !isListed && !isShared) return 'private';
  if (work ?? find('named')) return 'readable';
  if (find('rebuilt') || cacheInDownloads.test(path)) return 'cache';
  return cache || isHidden ? 'state' : 'readable';
}

/** Returns the zone of a private path that an answer opens. A node has chosen the place, so the modes of the person still count (ADR 29). */
function decideAllowed(
  rules: PathRules,
  find: Find,
  path: string,
  { kind, ownerOnlyAt = '/' }: PathTraits,
): Zone | undefined {
  if (!find('allowedFolder') && !(kind === 'file' && rules.allowedFile.has(path))) return undefined;
  const home = find('home');
  // Most systems create a home and the folders of all programs with the mode 700, which says nothing about one file.
  const closedByDefault = home === undefined ? ['/'] : sharedInHome.map((name) => `${home}/${name}`);
  if (!closedByDefault.some((folder) => contains(ownerOnlyAt, folder))) return undefined;
  return find('cache') || (home !== undefined && path.startsWith(`${home}/.`)) ? 'state' : 'readable';
}

/** Tests the name in `folder` that leads to the path. `a.b.en.srt` has the stem of `a.b.mp4`. */
function hasStem({ stem }: PathRules, path: string, folder: string): boolean {
  const start = folder.length + 1;
  for (let end = `${path}/`.indexOf('/', start); end > start; end = path.lastIndexOf('.', end - 1))
    if (stem.has(path.slice(0, end))) return true;
  return false;
}
