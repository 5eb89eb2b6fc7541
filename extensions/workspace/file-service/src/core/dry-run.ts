import type { FileEntry, PathFacts, Zone } from '@das/contracts/file-protocol';
import { getName, getParent, listAncestors, listNamesBelow } from '@das/kernel';
import type { Identity } from '@das/local-workspaces/core';
import { FallbackError, fallBack } from '@das/path-rules/core';

/** An entry on the disk of the submitter. */
export interface DiskEntry extends Pick<FileEntry, 'kind' | 'links' | 'version' | 'device' | 'mode'> {
  readonly identity: Identity;
  /** The entry belongs to the submitter. */
  readonly isOwn: boolean;
}

/** The files of the submitter before a replay. No method follows a link. */
export interface Disk {
  /** `error` says why there is no entry. */
  inspect(path: string): {
    readonly zone: Zone;
    readonly secret?: PathFacts['secret'];
    readonly entry?: DiskEntry | undefined;
    readonly error?: string | undefined;
  };
  /** Omits the staged files of the part itself. */
  list(folder: string): readonly string[];
  /** Returns the name of the error that a change of the file, or of the names in the folder, would cause. */
  findDenial(path: string): string | undefined;
  /** Returns whether a rename between two folders would cross the border of a mount. */
  areApart(one: string, other: string): boolean;
  /** Returns whether the disk of a folder has no room for a new entry. */
  isFull(folder: string): boolean;
  /** Returns whether a file begins with a text in Latin-1. */
  beginsWith(path: string, text: string): boolean;
}

/** A file, folder or link after some changes of a log. */
export interface Entry {
  readonly kind: FileEntry['kind'];
  readonly device: number;
  /** The path and the state before the log. A new entry has neither. */
  readonly origin?: string;
  readonly old?: DiskEntry;
  /** The known names of a folder. Undefined stands for a free name. */
  readonly children: Map<string, Entry | undefined>;
  path: string;
  /** The log has given the entry its last state, so no later change may use it. */
  isFinal?: boolean;
}

/** Limits the time for the check of a log. */
const inspectionsMax = 400_000;

/** The names of the disk as the changes of a log would leave them. All methods throw FallbackError. */
export class DryRun {
  readonly #inspections = new Map<string, ReturnType<Disk['inspect']>>();
  readonly #byOrigin = new Map<string, Entry>();
  readonly #root: Entry = { kind: 'folder', device: 0, origin: '/', path: '/', children: new Map() };

  constructor(readonly disk: Disk) {}

  /** Returns the state of a path before the log, which must be work. */
  inspectWork(path: string): ReturnType<Disk['inspect']> {
    const found = this.#inspect(path);
    if (found.zone !== 'work') throw new FallbackError({ kind: 'write', path, ...found.secret });
    if (found.error === undefined || ['ENOENT', 'ENOTDIR'].includes(found.error)) return found;
    throw new FallbackError({ kind: 'submitterDisk', path, detail: found.error });
  }

  /** Returns the folder of a path that a change may use, and the entry that has the name. */
  open(path: string): { readonly folder: Entry; readonly entry: Entry | undefined } {
    this.inspectWork(path);
    const folder = this.#walk(getParent(path)).at(-1)!;
    const entry = this.#find(folder, getName(path));
    if (entry?.origin !== undefined) this.inspectWork(entry.origin);
    if (entry?.isFinal) throw fallBack('returns a path twice', path);
    return { folder, entry };
  }

  /** Returns the entry that has a path now. Unlike {@link open}, it accepts any path, so no change may use the entry. */
  lookUp(path: string): Entry | undefined {
    let entry: Entry | undefined = this.#root;
    for (const name of listNamesBelow('/', path))
      entry = entry?.kind === 'folder' ? this.#find(entry, name) : undefined;
    return entry;
  }

  /** Returns the innermost folder above a path that exists before the log, with its path at that time. */
  findHost(path: string): string {
    return this.#walk(getParent(path)).findLast(({ origin }) => origin !== undefined)!.origin!;
  }

  /** Returns the current path of a folder that an earlier call has reached. */
  locate(origin: string): string {
    const entry = this.#byOrigin.get(origin);
    if (entry === undefined) throw new FallbackError({ kind: 'changed', path: origin });
    return entry.path;
  }

  /** Returns all entries in a folder. */
  list(folder: Entry): Entry[] {
    const names = new Set([
      ...(folder.origin === undefined ? [] : this.disk.list(folder.origin)),
      ...folder.children.keys(),
    ]);
    return [...names].flatMap((name) => {
      const isListed = !folder.children.has(name);
      const entry = this.#find(folder, name);
      // The rules hide the name, as they do for the staged files of another part.
      if (entry === undefined && isListed) throw new FallbackError({ kind: 'changed', path: folder.path });
      return entry ?? [];
    });
  }

  /** Returns whether the target of a link is an entry that the log has created. Only real folders may lead there, and `..` must come first. */
  leadsToNew(link: string, target: string): boolean {
    const names = listNamesBelow('', target).filter((name) => name !== '.');
    const start = target.startsWith('/') ? [] : listNamesBelow('/', getParent(link));
    for (; names[0] === '..'; names.shift()) start.pop();
    const found = [...start, ...names].reduce<Entry | undefined>((at, name) => at?.children.get(name), this.#root);
    if (found === undefined || found.origin !== undefined) return false;
    // The replay can make the new link before it replaces an old one on the way.
    return listAncestors(found.path).every((path) => this.#inspect(path).entry?.kind !== 'link');
  }

  /** Checks the right to change a file, or the names in a folder. */
  checkRight({ origin, path }: Entry): void {
    const detail = origin && this.disk.findDenial(origin);
    if (detail) throw new FallbackError({ kind: 'submitterDisk', path, detail });
  }

  #walk(folder: string): Entry[] {
    const entries = [this.#root];
    for (const name of listNamesBelow('/', folder)) {
      const entry = this.#find(entries.at(-1)!, name);
      if (entry?.kind !== 'folder' || entry.isFinal) throw new FallbackError({ kind: 'changed', path: folder });
      entries.push(entry);
    }
    return entries;
  }

  #find(folder: Entry, name: string): Entry | undefined {
    if (folder.children.has(name) || folder.origin === undefined) return folder.children.get(name);
    const origin = join(folder.origin, name);
    const path = join(folder.path, name);
    const old = this.#inspect(origin).entry;
    const entry = old && { kind: old.kind, device: old.device, origin, old, path, children: new Map() };
    folder.children.set(name, entry);
    if (entry !== undefined) this.#byOrigin.set(origin, entry);
    return entry;
  }

  #inspect(path: string): ReturnType<Disk['inspect']> {
    if (this.#inspections.size >= inspectionsMax) throw fallBack('changes too many files at once', path);
    return this.#inspections.getOrInsertComputed(path, () => this.disk.inspect(path));
  }
}

const join = (folder: string, name: string): string => `${folder === '/' ? '' : folder}/${name}`;
