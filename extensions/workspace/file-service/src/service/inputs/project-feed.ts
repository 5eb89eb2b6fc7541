import type { BigIntStats } from 'node:fs';
import { type FileEntry, type FileReply, type FileRequest, transferPageInputs } from '@das/contracts/file-protocol';
import { createId } from '@das/platform/basics';
import { contains, getParent } from '@das/kernel';
import { toDatabasePath } from '@das/path-rules';
import { type Omission, type ProjectChoice, type Size, chooseProject, projectSizeMax } from '@das/transfer-folders';
import { isOwnerOnly, resolveLinks } from '@das/private-files';
import { hasJournal, isScratchFile, mayBeDatabase } from '../inspector.js';
import { type Walker, withWalker } from '../walker.js';
import type { InputContext } from './input-set.js';
import { findObstacle, openProjectDisk } from './project-disk.js';

/** A chosen file can grow, such as the output of a local item. It stops travelling when the project exceeds this size (bytes). */
const grownBytesMax = 2 * projectSizeMax.bytes;

/** The latest state of a chosen path. It has no entry if the path does not travel at present. */
interface State {
  readonly path: string;
  readonly revision: number;
  /** Is equal as long as nothing has changed on which the other fields depend. */
  readonly stamp: string | undefined;
  readonly entry?: FileEntry;
  readonly reason?: Omission['reason'];
}

type Verdict = Pick<State, 'entry' | 'reason'>;

/**
 * The entries of a project that travel although no command names them (ADR 30). The paths are chosen once, so the outputs of the job do not
 * travel back to the hosts. Each change of a chosen path gets a revision, so a node asks only for what it does not know yet. All methods throw
 * file system errors.
 */
export class ProjectFeed {
  /** A new service chooses again, so its revisions mean something else. */
  readonly #id = createId();
  readonly #choice: ProjectChoice;
  /** The revisions ascend. */
  readonly #states = new Map<string, State>();
  #revision = 0;
  #bytes = 0;

  /** `root` contains the working directory `folder`. Both have no links. */
  constructor(
    private readonly context: InputContext,
    private readonly root: string,
    readonly folder: string,
  ) {
    this.#choice = withWalker((walker) =>
      chooseProject(root, folder, openProjectDisk(root, folder, context.inspector, walker)),
    );
    this.#refresh();
  }

  /** The files that travel at present. */
  get size(): Size {
    const files = [...this.#states.values()].filter(({ entry }) => entry?.kind === 'file');
    return { bytes: this.#bytes, entries: files.length };
  }

  /** What stays at present. */
  get omissions(): Omission[] {
    const later = [...this.#states.values()].flatMap(({ path, reason }) => (reason ? { path, reason } : []));
    return [...this.#choice.omissions, ...later];
  }

  /** Returns the next page of the changes that a node does not know. The last page has the present state of the disk. */
  list({ feed, revision }: Extract<FileRequest, { ask: 'project' }>, node: string): FileReply {
    const known = feed === this.#id ? revision : 0;
    const listNewer = (): State[] => [...this.#states.values()].filter((state) => state.revision > known);
    if (listNewer().length <= transferPageInputs) this.#refresh();
    const newer = listNewer();
    const page = newer.slice(0, transferPageInputs);
    this.context.log.add(node, this.root);
    return {
      answer: 'project',
      feed: this.#id,
      revision: page.at(-1)?.revision ?? known,
      changes: page.map(({ path, entry }) => ({ path, ...(entry && { entry }) })),
      hasMore: newer.length > page.length,
    };
  }

  #refresh(): void {
    withWalker((walker) => {
      for (const path of this.#choice.paths) {
        const parent = getParent(path);
        const hasFolder = contains(parent, this.folder) || this.#states.get(parent)?.entry?.kind === 'folder';
        const stats = hasFolder ? walker.find(path).stats : undefined;
        this.#update(walker, path, stats && isScratchFile(walker, path, stats) ? undefined : stats);
      }
    });
  }

  #update(walker: Walker, path: string, stats: BigIntStats | undefined): void {
    const isBusy = stats?.isFile() === true && belongsToBusyDatabase(walker, path, stats);
    const stamp = isBusy ? 'busy' : stats && this.context.inspector.toVersion(stats);
    const old = this.#states.get(path);
    if (old !== undefined && old.stamp === stamp) return;
    this.#bytes -= countBytes(old?.entry);
    const state: Verdict = isBusy ? { reason: 'busy' } : stats ? this.#describe(walker, path, stats) : {};
    this.#bytes += countBytes(state.entry);
    this.#revision += 1;
    this.#states.delete(path);
    // The file can have changed since `stats` was read.
    this.#states.set(path, { path, revision: this.#revision, stamp: state.entry?.version ?? stamp, ...state });
  }

  #describe(walker: Walker, path: string, stats: BigIntStats): Verdict {
    const { inspector, snapshots, results } = this.context;
    const obstacle = findObstacle(walker, path, stats);
    const isHostResult = obstacle === 'closed' && isOwnerOnly(stats) && results.has(path, stats);
    if (obstacle !== undefined && !isHostResult) return { reason: obstacle };
    if (stats.isFile() && this.#bytes + Number(stats.size) > grownBytesMax) return { reason: 'large' };
    // Only the content shows that a file is a key.
    if (['hidden', 'private'].includes(inspector.look(walker, path, true).zone)) return { reason: 'private' };
    const { entry } = inspector.describe(walker, path);
    if (entry === undefined) return {};
    if (entry.kind === 'file') snapshots.add(entry, stats);
    // The link arrives without its target. So an item gets an error, and does not create a file in its place.
    return entry.kind === 'link' && !contains(this.root, resolveLinks(path)) ? { entry, reason: 'link' } : { entry };
  }
}

const countBytes = (entry: FileEntry | undefined): number => (entry?.kind === 'file' ? entry.bytes : 0);

/** A copy of a database with a journal would lack rows. Without the file, only the items that use the database fail. */
function belongsToBusyDatabase(walker: Walker, path: string, stats: BigIntStats): boolean {
  const database = toDatabasePath(path);
  const found = database === undefined ? stats : walker.find(database).stats;
  return found !== undefined && mayBeDatabase(found) && hasJournal(walker, database ?? path);
}
