/* Decides what a node that runs a copy may do with each path of the submitter (ADR 83). All paths are absolute, and their folders are no links. */
import type { FileEntry, Zone } from '@das/contracts';
import { isHiddenEntry, isSecretName, isSecretSetting } from '@das/kernel';
import { contains, getName, getParent, listAncestors, listNamesBelow } from '../path-names.js';

/** The places of one job. They follow from its proof and from this machine, and never from a request. */
export interface PathRules {
  readonly homes: readonly string[];
  /** The places with keys and tokens. */
  readonly hidden: ReadonlySet<string>;
  readonly included: ReadonlySet<string>;
  readonly includedPatterns: readonly RegExp[];
  readonly environments: ReadonlySet<string>;
  /** Folders whose content programs can compute again. */
  readonly caches: ReadonlySet<string>;
  /** Folders that programs create if they are missing, although they store nothing there that counts. */
  readonly emptyFolders: ReadonlySet<string>;
  readonly project: string | undefined;
  /** The project, and the folders of `--files`. */
  readonly workFolders: ReadonlySet<string>;
  /** The single files of `--files`. */
  readonly files: ReadonlySet<string>;
  /** The names of the single files without their last extension, by their folders. */
  readonly stems: ReadonlyMap<string, ReadonlySet<string>>;
  /** The script or program that the person has named. */
  readonly programs: ReadonlySet<string>;
}

/** The state of a path on the disk. */
export interface PathTraits {
  /** Undefined if nothing was found. */
  readonly kind: FileEntry['kind'] | undefined;
  readonly bytes: number;
  /** For a missing path: the innermost folder above it that exists. */
  readonly freeIn: string | undefined;
  /** Everyone can read all that exists of the path. */
  readonly isPublic: boolean;
  /** The file has another hard link in a hidden place. */
  readonly isHiddenFile: boolean;
  /** The node wants to read or replace the content. A listing would be slow if it searched each file for keys. */
  readonly isContentUsed: boolean;
  /** Returns the beginning of a file. */
  readonly readHead: () => string;
}

/** The decision on a path. */
export interface Access {
  readonly zone: Zone;
  /** The service reports that the path does not exist. */
  readonly isAbsent?: true;
}

/** The names of the files that the file service has not yet moved into place begin with this text. */
export const stagedPrefix = '.das-staged-';
/** The folders in which everyone creates temporary files. */
export const temporaryFolders: readonly string[] = ['/tmp', '/var/tmp', '/dev/shm'];

const systemFolder = /^\/(usr|s?bin|lib[^/]*|opt|nix|var\/(lib|cache)|etc)(?=\/|$)/;
const kernelFolder = /^\/(proc|sys|dev(?!\/shm(\/|$)))(\/|$)/;
/** /proc has the variables and the memory of all processes, and `.das` is the home of a cluster. */
const alwaysHidden = /^\/proc\/|\/\.das\//;
/** A node that could create `pyvenv.cfg` or `conda-meta` would choose the environments of the next job. */
const environmentName = /^(node_modules|site-packages|pyvenv\.cfg|conda-meta)$/;
/** The folder of an editable package is a project of its own. */
const withheldInEnvironments = /^\.(env(\..*)?|git|netrc)$/s;
const withheldInWork = /^(\.|credentials|secrets\.)|\.(pem|key|tfstate(\.backup)?)$/i;
const privateKey = /-----BEGIN [A-Z\d ]{0,20}PRIVATE KEY|PuTTY-User-Key-File-|AGE-SECRET-KEY-1/;

/** Returns whether a path lies in a folder of the operating system. */
export const isSystemPath = (path: string): boolean => systemFolder.test(path);

/** Returns whether a path lies in a folder into which no option lets a job write (ADR 28). */
export const isNeverWritable = (path: string): boolean => /\/\.(git|das)(\/|$)/i.test(path);

/** Returns what a node may do with a path. The first rule that fits decides. */
export function decideAccess(rules: PathRules, path: string, traits: PathTraits): Access {
  if (traits.isHiddenFile || alwaysHidden.test(path) || findRoot(rules.hidden, path)) return { zone: 'hidden' };
  if (path.includes(`/${stagedPrefix}`)) return { zone: 'private', isAbsent: true };
  if (kernelFolder.test(path)) return { zone: 'private' };
  const access =
    decideIncluded(rules, path) ??
    decideEnvironment(rules, path) ??
    decideCache(rules, path, traits) ??
    decideWork(rules, path, traits) ??
    decideSingleFile(rules, path, traits) ??
    decideSystem(rules, path, traits) ??
    decideRest(path, traits);
  return correctAccess(rules, path, access);
}

/** Applies the rules that hold in several zones. */
function correctAccess({ programs }: PathRules, path: string, access: Access): Access {
  const isPrivate = access.zone === 'private';
  if (isPrivate && programs.has(path)) return { zone: 'software' };
  // Python writes bytecode wherever it imports, also in an environment.
  if (`${path}/`.includes('/__pycache__/'))
    return { ...access, zone: 'cache', ...(isPrivate && { isAbsent: true }) };
  return access.zone === 'work' && isNeverWritable(path) ? { zone: 'software' } : access;
}

const findRoot = (roots: ReadonlySet<string>, path: string): string | undefined =>
  listAncestors(path).find((folder) => roots.has(folder));

const decideIncluded = ({ included, includedPatterns }: PathRules, path: string): Access | undefined =>
  findRoot(included, path) || includedPatterns.some((pattern) => pattern.test(path)) ? { zone: 'work' } : undefined;

/** The project stays a work folder if a search path names it, or a folder above it. */
function decideEnvironment({ environments, project }: PathRules, path: string): Access | undefined {
  const root = findRoot(environments, path);
  if (root === undefined || (project !== undefined && contains(root, project) && contains(project, path)))
    return undefined;
  return decideSoftware(listNamesBelow(root, path));
}

const decideSoftware = (names: readonly string[]): Access => ({
  zone: names.some((name) => withheldInEnvironments.test(name)) ? 'private' : 'software',
});

function decideCache({ caches, emptyFolders }: PathRules, path: string, { kind }: PathTraits): Access | undefined {
  // These files contain the command lines of all Java programs that run on this machine.
  if (path.startsWith('/tmp/hsperfdata_')) return { zone: 'cache', isAbsent: true };
  return findRoot(caches, path) || (kind === undefined && emptyFolders.has(path)) ? { zone: 'cache' } : undefined;
}

/** A withheld file stays private if the project lies in a system folder. */
function decideWork({ workFolders }: PathRules, path: string, traits: PathTraits): Access | undefined {
  const root = findRoot(workFolders, path);
  return root === undefined ? undefined : decideByNames(listNamesBelow(root, path), traits);
}

function decideByNames(names: readonly string[], { kind, isContentUsed, readHead }: PathTraits): Access {
  for (const [at, name] of names.entries()) {
    if (withheldInWork.test(name)) return { zone: 'private' };
    if (environmentName.test(name)) return decideSoftware(names.slice(at));
  }
  return { zone: kind === 'file' && isContentUsed && privateKey.test(readHead()) ? 'private' : 'work' };
}

/** A folder is no sibling, or `Documents.pdf` would grant all of `Documents`. */
function decideSingleFile({ files, stems }: PathRules, path: string, traits: PathTraits): Access | undefined {
  const [folder, name] = [getParent(path), getName(path)];
  // The person has named this file, so its leading dot does not count.
  if (files.has(path)) return decideByNames([name.replace(/^\./, '')], traits);
  const known = stems.get(folder);
  if (known === undefined || traits.kind === 'folder') return undefined;
  const hasStem = name.split('.').some((_, at, parts) => known.has(parts.slice(0, at + 1).join('.')));
  const access = hasStem || traits.freeIn === folder ? decideByNames([name], traits) : undefined;
  return access?.zone === 'work' ? access : undefined;
}

/** The home of a service account often lies in /var/lib. */
function decideSystem({ homes }: PathRules, path: string, traits: PathTraits): Access | undefined {
  const root = systemFolder.exec(path)?.[0];
  if (root === undefined || homes.some((home) => home.startsWith(`${root}/`) && contains(home, path))) return undefined;
  if (root === '/etc' && isHiddenSetting(path, traits)) return { zone: 'software', isAbsent: true };
  return traits.isPublic ? { zone: 'software' } : undefined;
}

function isHiddenSetting(path: string, { kind, bytes, isPublic, readHead }: PathTraits): boolean {
  const names = listNamesBelow('/etc', path);
  // A link gives no access to its target, and the names of certificates can look secret.
  if (isHiddenEntry(names[0] ?? '') || (kind === 'link' ? names.slice(0, -1) : names).some(isSecretName)) return true;
  return kind === 'file' && isPublic && isSecretSetting(getName(path), bytes, readHead);
}

const decideRest = (path: string, { freeIn }: PathTraits): Access => ({
  zone: temporaryFolders.includes(freeIn ?? path) ? 'temporary' : 'private',
});
