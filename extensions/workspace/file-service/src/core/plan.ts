import type { FileChange } from '@das/contracts/file-protocol';
import { contains, getName, getParent } from '@das/kernel';
import { checkDatabases } from './databases.js';
import { type Disk, type Entry, DryRun } from './dry-run.js';
import { type WholeContent, chooseWinner, isWholeContent } from './last-writers.js';
import { FallbackError, fallBack } from '@das/path-rules/core';
import type { Range, Step } from '@das/local-workspaces/core';

type Change<Kind> = Extract<FileChange, { kind: Kind }>;

/** Returns the staged file of the change with this index. `folder` is its best place. Both are paths before the log. */
export type FindStaged = (
  index: number,
  folder: string,
) => { readonly path: string; readonly ranges: readonly Range[] };

const sticky = 0o1000;
/** Limits the time for a log that renames large folders again and again. */
const movesMax = 400_000;

const deny = (detail: string, path: string): FallbackError =>
  new FallbackError({ kind: 'submitterDisk', path, detail });
const conflict = (path: string): FallbackError => new FallbackError({ kind: 'changed', path, detail: 'written' });

/**
 * Checks a log against the rules and the disk, and returns the steps of its replay. The log can be forged: every path of every change must be
 * work, both where it is before the log and where the change finds it. A change that yields to a later content gets a staged file, but no step.
 * `returned` has the stamps for {@link chooseWinner}. @throws FallbackError if a step is forbidden or would fail.
 */
export function planReplay(
  log: readonly FileChange[],
  disk: Disk,
  findStaged: FindStaged,
  returned: Pick<ReadonlyMap<string, string>, 'get'> = new Map(),
): Step[] {
  const run = new DryRun(disk);
  const planner = new Planner(log, run, findStaged, returned);
  const steps = log.flatMap((change, index) => planner.plan(change, index) ?? []);
  planner.checkLinks();
  checkDatabases(log, run);
  return steps;
}

class Planner {
  /** The target of each new link. */
  readonly #targets = new Map<Entry, string>();
  readonly #wholeContents: ReadonlyMap<string, WholeContent>;
  /** For each file that the log replaces without reading it: whose content stays. */
  readonly #winners = new Map<string, 'part' | 'disk'>();
  #moves = 0;

  constructor(
    private readonly log: readonly FileChange[],
    private readonly run: DryRun,
    private readonly findStaged: FindStaged,
    private readonly returned: Pick<ReadonlyMap<string, string>, 'get'>,
  ) {
    this.#wholeContents = new Map(log.filter(isWholeContent).map((change) => [change.path, change]));
  }

  plan(change: FileChange, index: number): Step | undefined {
    const step = this.#planChange(change, index);
    const winner = isWholeContent(change) ? this.#winners.get(change.path) : undefined;
    if (step === undefined || winner === undefined) return step;
    return winner === 'part' ? { ...step, yields: true } : undefined;
  }

  #planChange(change: FileChange, index: number): Step | undefined {
    switch (change.kind) {
      case 'expect':
        return void this.#expect(change);
      case 'folder':
        return this.#createFolder(change);
      case 'rename':
        return this.#rename(change);
      case 'remove':
        return this.#remove(change);
      case 'create':
      case 'symlink':
      case 'link':
        return this.#place(change, index);
      case 'write':
      case 'append':
        return this.#write(change, index);
      case 'attributes':
        return this.#setAttributes(change);
    }
  }

  /** Local items follow a link with all rights of the submitter. So a link may lead only to what its part has created. */
  checkLinks(): void {
    for (const [{ path }, target] of this.#targets)
      if (!this.run.leadsToNew(path, target)) throw fallBack('makes a link to a file that it has not created', path);
  }

  /** The version of a folder changes with the files of other parts, so it does not count. */
  #expect(expected: Change<'expect'>): void {
    const { path, seen, yields } = expected;
    const { entry } = this.run.inspectWork(path);
    const isSeen = (entry?.kind === 'folder' ? 'folder' : entry?.version) === seen;
    const winner = isSeen
      ? 'part'
      : chooseWinner(expected, this.#wholeContents.get(path), entry, this.returned.get(path));
    if (winner === undefined) throw conflict(path);
    if (yields !== undefined) this.#winners.set(path, winner);
  }

  #createFolder({ path, mode }: Change<'folder'>): Step | undefined {
    const { folder, entry } = this.run.open(path);
    if (entry?.kind === 'folder') return undefined;
    if (entry !== undefined) throw conflict(path);
    if (this.run.disk.isFull(this.run.findHost(path))) throw deny('ENOSPC', path);
    this.#setName(folder, path, { kind: 'folder', device: folder.device, path, children: new Map() });
    return { kind: 'folder', path, mode };
  }

  #rename({ from, path }: Change<'rename'>): Step {
    const source = this.run.open(from);
    const target = this.run.open(path);
    const { entry } = source;
    const replaced = target.entry;
    if (entry === undefined || contains(from, path) || contains(path, from)) throw conflict(from);
    if (entry.old && entry.old.identity.inode === replaced?.old?.identity.inode) throw conflict(path);
    const isApart = this.run.disk.areApart(this.run.findHost(from), this.run.findHost(path));
    if (isApart || source.folder.device !== target.folder.device) throw deny('EXDEV', path);
    const isFolder = entry.kind === 'folder';
    if (replaced !== undefined) this.#checkRemoval(replaced, isFolder);
    if (isFolder && source.folder !== target.folder) this.run.checkRight(entry);
    this.#setName(source.folder, from, undefined);
    this.#setName(target.folder, path, entry);
    this.#move(entry, path);
    return { kind: 'rename', from, path, old: entry.old?.identity, isFolder, replaced: replaced?.old?.identity };
  }

  #move(entry: Entry, path: string): void {
    if ((this.#moves += 1) > movesMax) throw fallBack('changes too many files at once', path);
    for (const one of [entry.origin ?? path, path]) this.run.inspectWork(one);
    if (entry.old?.kind === 'link' || this.#targets.has(entry)) throw fallBack('moves a link', entry.path);
    const inner = entry.kind === 'folder' ? this.run.list(entry) : [];
    entry.path = path;
    for (const one of inner) this.#move(one, `${path}/${getName(one.path)}`);
  }

  #remove({ path, isFolder }: Change<'remove'>): Step {
    const { folder, entry } = this.run.open(path);
    if (entry === undefined) throw conflict(path);
    this.#checkRemoval(entry, isFolder);
    this.#setName(folder, path, undefined);
    return { kind: 'remove', path, old: entry.old?.identity, isFolder };
  }

  #checkRemoval(entry: Entry, isFolder: boolean): void {
    if (entry.kind === 'other') throw fallBack('changes a pipe, a socket or a device', entry.path);
    if ((entry.kind === 'folder') !== isFolder || (isFolder && this.run.list(entry).length > 0))
      throw conflict(entry.path);
  }

  #place(change: Change<'create' | 'symlink' | 'link'>, index: number): Step {
    const { path } = change;
    const { folder, entry } = this.run.open(path);
    if (change.kind === 'link' && !(change.file < index && this.log[change.file]?.kind === 'create'))
      throw fallBack('creates a hard link to an existing file', path);
    if (change.kind !== 'link') checkMode(change, 'file');
    if (entry !== undefined) this.#checkRemoval(entry, false);
    const placed: Entry = { kind: 'file', device: folder.device, path, children: new Map(), isFinal: true };
    if (change.kind === 'symlink') this.#targets.set(placed, change.target);
    this.#setName(folder, path, placed);
    return { kind: 'place', path, staged: this.#stage(index, path).staged, replaced: entry?.old?.identity };
  }

  #write(change: Change<'write' | 'append'>, index: number): Step {
    const { path, set, dataBytes } = change;
    const { folder, entry } = this.run.open(path);
    const newMode = change.kind === 'append' ? change.newMode : undefined;
    if (entry === undefined && newMode !== undefined) {
      checkMode(change, 'file');
      this.#setName(folder, path, { kind: 'file', device: folder.device, path, children: new Map(), isFinal: true });
    } else {
      if (entry?.kind !== 'file') throw conflict(path);
      const header = change.kind === 'append' ? change.header : undefined;
      if (header && entry.origin !== undefined && this.run.disk.beginsWith(entry.origin, header)) throw conflict(path);
      this.run.checkRight(entry);
      finish(entry, change, set.mode !== undefined || set.accessedNs !== undefined);
    }
    const { staged, ranges } = this.#stage(index, path);
    if (change.kind === 'append') return { kind: 'append', path, staged, dataBytes, newMode, set };
    const { keptBytes, bytes } = change;
    const old = entry?.old?.identity;
    if (keptBytes > Math.min(bytes, Number(old?.bytes))) throw conflict(path);
    return { kind: 'write', path, origin: entry!.origin!, staged, old, keptBytes, bytes, ranges, set };
  }

  #setAttributes(change: Change<'attributes'>): Step {
    const { path, set } = change;
    const { entry } = this.run.open(path);
    if (entry === undefined || entry.kind === 'other') throw conflict(path);
    finish(entry, change, true);
    return { kind: 'attributes', path, old: entry.old?.identity, isFolder: entry.kind === 'folder', set };
  }

  #stage(index: number, path: string): { readonly staged: string; readonly ranges: readonly Range[] } {
    const { path: staged, ranges } = this.findStaged(index, this.run.findHost(path));
    return { staged: `${this.run.locate(getParent(staged))}/${getName(staged)}`, ranges };
  }

  #setName(folder: Entry, path: string, entry: Entry | undefined): void {
    const before = folder.children.get(getName(path));
    this.run.checkRight(folder);
    if (before !== undefined && before.device !== folder.device && before.kind === 'folder') throw deny('EBUSY', path);
    if (before?.old?.isOwn === false && folder.old?.isOwn === false && folder.old.mode & sticky)
      throw deny('EPERM', path);
    folder.children.set(getName(path), entry);
  }
}

/** Checks a change within an inode. Another hard link of a file can lie outside the work. */
function finish(entry: Entry, change: Change<'write' | 'append' | 'attributes'>, needsOwner: boolean): void {
  const { kind, old, path } = entry;
  if (kind !== 'folder' && old !== undefined && old.links > 1)
    throw fallBack('changes a file with several hard links', path);
  if (kind === 'file' && (old?.mode ?? 0) > 0o777)
    throw fallBack('changes a file with a special bit in its mode', path);
  if (needsOwner && old?.isOwn === false) throw deny('EPERM', path);
  checkMode(change, kind);
  entry.isFinal = true;
}

function checkMode({ path, set: { mode } }: Pick<Change<'attributes'>, 'path' | 'set'>, kind: Entry['kind']): void {
  if (mode !== undefined && (kind === 'link' || (kind === 'file' && mode > 0o777)))
    throw fallBack('sets a special bit of a mode', path);
}
