/* Chooses the entries of a project that a transfer folder gets although no command names them (ADR 30). */
import { contains, listAncestors } from '@das/kernel';

/** An amount of files, folders and links. */
export interface Size {
  readonly bytes: number;
  readonly entries: number;
}

/** Each worker of a host needs its own copy of the project, and compares it after each part. */
export const projectSizeMax: Size = { bytes: 50_000_000, entries: 5_000 };
/** A group with a larger file is chosen last, because source code and settings matter more. */
const smallFileBytesMax = 1_000_000;
/** Maximum number of names that are read in the working directory and its parents together. */
const nearNamesMax = 250_000;
/** Limits the time of the search. A project that fits needs at most three quarters of the steps. */
const work = { stepsMax: 120_000, nameSteps: 1, inspectionSteps: 5, listingSteps: 10 };
/** Folders are measured up to these shares of the limits in turn, so a huge folder cannot use up the steps before a small one is found. */
const shares = [1 / 256, 1 / 64, 1 / 16, 1 / 4, 1];

/** Something that stays on the machine of the submitter, unless the job names it. */
export interface Omission {
  /** An absolute path. Its last name is a pattern such as `*.jpg` if `isPattern` is set. */
  readonly path: string;
  /** `closed`: only the owner may read it. `private`: it can contain credentials. `busy`: a database in use, a pipe or a socket. */
  readonly reason: 'large' | 'link' | 'busy' | 'closed' | 'ignored' | 'private';
  readonly isPattern?: boolean;
}

/** An entry of a folder. */
export interface ListedEntry {
  readonly path: string;
  readonly isFolder: boolean;
}

/** The disk of the submitter. No function follows a link. */
export interface ProjectDisk {
  /** Returns undefined if the folder has more than `namesMax` entries, and reads no further then. */
  list(folder: string, namesMax: number): readonly ListedEntry[] | undefined;
  /**
   * Returns the size of an entry that may travel (bytes), or why it stays. `withoutContent`: an excluded folder that arrives empty, so that
   * items can write into it. Returns undefined if no item could use the entry.
   */
  inspect(entry: ListedEntry): number | Omission['reason'] | 'withoutContent' | undefined;
}

export interface ProjectChoice {
  /** Each folder precedes its content. The working directory and its parents are not listed, because every part gets them. */
  readonly paths: readonly string[];
  readonly omissions: readonly Omission[];
}

/** Entries that travel together or not at all. An arbitrary share would let a program succeed with a part of its data. */
interface Group {
  /** Stands for the entries if they stay. */
  readonly whole: Omission;
  readonly members: (ListedEntry & { readonly bytes: number })[];
  readonly omissions: Omission[];
}

const measure = ({ members }: Group): Size => ({
  bytes: members.reduce((sum, { bytes }) => sum + bytes, 0),
  entries: members.length,
});

const hasLargeFile = ({ members }: Group): boolean => members.some(({ bytes }) => bytes > smallFileBytesMax);

/** Returns the share of the limits that a group needs. */
function weigh(group: Group): number {
  const { bytes, entries } = measure(group);
  return Math.max(bytes / projectSizeMax.bytes, entries / projectSizeMax.entries);
}

/** The files with one extension form a group, so `model.py` travels also from a folder with 100,000 images. */
const toPattern = ({ path, isFolder }: ListedEntry): string =>
  isFolder ? '*/' : `*${/\.[a-z]\w*$/i.exec(path)?.[0] ?? ''}`;

/**
 * Returns all of a project if it fits into the limits. Otherwise it prefers the groups of small files in the working directory and its
 * parents, then whole folders, and then the groups with a large file, each with the smallest first.
 * Both paths have no links, and `root` contains `folder`.
 */
export function chooseProject(root: string, folder: string, disk: ProjectDisk): ProjectChoice {
  const chooser = new Chooser(disk);
  const groups = chooser.readNearFolders(listAncestors(folder).filter((path) => contains(root, path)));
  const folders = chooser.admit(groups.filter((group) => !hasLargeFile(group))).filter(({ isFolder }) => isFolder);
  chooser.admitFolders(folders.map(({ path }) => path));
  chooser.admit(groups.filter(hasLargeFile));
  return { paths: chooser.paths, omissions: chooser.omissions };
}

class Chooser {
  readonly paths: string[] = [];
  readonly omissions: Omission[] = [];
  /** A folder is measured several times, but read only once. */
  readonly #listings = new Map<string, readonly ListedEntry[] | undefined>();
  readonly #verdicts = new Map<string, ReturnType<ProjectDisk['inspect']>>();
  #left = projectSizeMax;
  #stepsLeft = work.stepsMax;

  constructor(private readonly disk: ProjectDisk) {}

  /** Returns the entries that lie directly in these folders. */
  readNearFolders(folders: readonly string[]): Group[] {
    const listed: { whole: Omission; entries: ListedEntry[] }[] = [];
    let namesLeft = nearNamesMax;
    for (const folder of folders) {
      const all = this.disk.list(folder, Math.max(namesLeft, projectSizeMax.entries));
      namesLeft -= all?.length ?? namesLeft;
      if (all === undefined) this.omissions.push({ path: folder, reason: 'large' });
      const others = (all ?? []).filter(({ path }) => !folders.includes(path));
      for (const [pattern, entries] of Map.groupBy(others, toPattern))
        listed.push({ whole: { path: `${folder}/${pattern}`, reason: 'large', isPattern: true }, entries });
    }
    listed.sort((one, other) => one.entries.length - other.entries.length);
    return listed.flatMap(({ whole, entries }) => this.#readGroup(whole, entries) ?? []);
  }

  /** Adds the groups that fit, the smallest first. Returns their entries. */
  admit(groups: readonly Group[]): ListedEntry[] {
    const weighed = groups.map((group) => ({ group, weight: weigh(group) }));
    weighed.sort((one, other) => one.weight - other.weight);
    return weighed.flatMap(({ group }) => (this.#tryAdmit(group) ? group.members : []));
  }

  /** Adds the content of the folders that fit as a whole. The others arrive empty, so that items can write into them. */
  admitFolders(folders: readonly string[]): void {
    let unmeasured = folders;
    for (const share of shares) {
      const sizeMax = {
        bytes: Math.min(this.#left.bytes, share * projectSizeMax.bytes),
        entries: Math.min(this.#left.entries, share * projectSizeMax.entries),
      };
      const groups = unmeasured.map((folder) => this.#readTree(folder, sizeMax));
      unmeasured = unmeasured.filter((_, at) => groups[at] === undefined);
      this.admit(groups.filter((group) => group !== undefined));
    }
    for (const path of unmeasured) this.omissions.push({ path, reason: 'large' });
  }

  #tryAdmit(group: Group): boolean {
    const { bytes, entries } = measure(group);
    if (bytes > this.#left.bytes || entries > this.#left.entries) {
      const isOneFile = group.whole.isPattern === true && entries === 1;
      this.omissions.push(isOneFile ? { path: group.members[0]!.path, reason: 'large' } : group.whole);
      return false;
    }
    this.#left = { bytes: this.#left.bytes - bytes, entries: this.#left.entries - entries };
    for (const { path } of group.members) this.paths.push(path);
    for (const omission of group.omissions) this.omissions.push(omission);
    return true;
  }

  #readGroup(whole: Omission, entries: readonly ListedEntry[]): Group | undefined {
    if (entries.length > projectSizeMax.entries || this.#stepsLeft <= 0) {
      this.omissions.push(whole);
      return undefined;
    }
    const group = { whole, members: [], omissions: this.omissions };
    for (const entry of entries) this.#inspect(entry, group);
    return { ...group, omissions: [] };
  }

  /** Returns undefined as soon as the content of the folder exceeds `sizeMax`, or the steps are used up. */
  #readTree(path: string, sizeMax: Size): Group | undefined {
    const group: Group = { whole: { path, reason: 'large' }, members: [], omissions: [] };
    const folders = [path];
    let bytes = 0;
    for (const folder of folders) {
      const entries = this.#list(folder, Math.floor(sizeMax.entries) - group.members.length);
      if (entries === undefined) return undefined;
      for (const entry of entries) {
        const size = this.#inspect(entry, group);
        if (size !== undefined && entry.isFolder) folders.push(entry.path);
        bytes += size ?? 0;
        if (bytes > sizeMax.bytes) return undefined;
      }
    }
    return group;
  }

  #list(folder: string, namesMax: number): readonly ListedEntry[] | undefined {
    const known = this.#listings.get(folder);
    if (known !== undefined) return known.length > namesMax ? undefined : known;
    if (this.#stepsLeft <= 0) return undefined;
    const entries = this.disk.list(folder, namesMax);
    this.#listings.set(folder, entries);
    this.#stepsLeft -= work.listingSteps + (entries?.length ?? namesMax) * work.nameSteps;
    return entries;
  }

  /** Adds an entry to a group, and returns its size (bytes). Returns undefined if it stays, or if its content does. */
  #inspect(entry: ListedEntry, { members, omissions }: Group): number | undefined {
    if (!this.#verdicts.has(entry.path)) {
      this.#stepsLeft -= work.inspectionSteps;
      this.#verdicts.set(entry.path, this.disk.inspect(entry));
    }
    const verdict = this.#verdicts.get(entry.path);
    // Only members with `isFolder` are read.
    if (verdict === 'withoutContent') members.push({ path: entry.path, isFolder: false, bytes: 0 });
    if (typeof verdict === 'string')
      omissions.push({ path: entry.path, reason: verdict === 'withoutContent' ? 'ignored' : verdict });
    if (typeof verdict !== 'number') return undefined;
    members.push({ ...entry, bytes: verdict });
    return verdict;
  }
}
