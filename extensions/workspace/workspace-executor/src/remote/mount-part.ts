import type { Mount, MountChange, ReplacedFile, SoftwareUser } from '@das/mount';
import { discardInputChanges, listChangedPaths } from '@das/transfer-folders';
import type { LaunchedProcess, Launcher } from '@das/sandbox';
import type { Pages, PooledWorker } from '@das/workers';
import { listItemPaths } from './item-paths.js';
import { type PartItems, findCopies, readPartItems } from './part-items.js';
import { PartSource } from './part-source.js';
import { RemotePart } from './remote-part.js';
import { WorkerSource } from './worker-source.js';

/** Starts a process whose root folder shows `source`. */
export type LaunchInMount = (
  source: SoftwareUser,
  ...start: Parameters<Launcher['launch']>
) => Promise<LaunchedProcess & { readonly mount: Mount }>;

/** A worker outlives the part that has started it. */
const mounts = new WeakMap<LaunchedProcess, { readonly mount: Mount; readonly source: WorkerSource }>();

/** The items of a part beyond this size (bytes) name no files. */
const itemBytesMax = 16 * 1024 * 1024;

/** A remote part whose items run with the submitter's programs, in a mount of the submitter's files (ADR 27). */
export class MountPart extends RemotePart {
  readonly source = new PartSource(this.context.job, this.session);
  #worker: WorkerSource | undefined;
  readonly #items: Uint8Array[] = [];
  #itemBytes = 0;
  #hasPrefetched = false;
  /** Set if the items work on copies of their inputs. */
  #copyingItems: PartItems | undefined;

  override get isWaiting(): boolean {
    return this.#worker?.isWaiting === true;
  }

  /** Returns the revision for the worker. The same request brings the files of the first items. @throws like {@link readSettings}. */
  async renew(firstItems?: Promise<Uint8Array | undefined>): Promise<number> {
    const page = firstItems && (await this.session.guard(firstItems.catch(() => undefined)));
    this.#hasPrefetched = page !== undefined;
    const { revision, mustRecover } = await this.source.begin(page && this.#listPaths(page));
    if (!mustRecover) this.skipRecovery();
    return revision;
  }

  /** Returns the launcher with which this part starts a worker if the job has no idle one. */
  createLauncher(launch: LaunchInMount): Launcher {
    return {
      launch: async (...start) => {
        this.session.check();
        const source = (this.#worker = new WorkerSource());
        source.connect(this.source, this.meter);
        const launched = await launch(source, ...start).catch((error: unknown) => {
          throw this.failure ?? error;
        });
        this.process = launched;
        mounts.set(launched, { mount: launched.mount, source });
        return launched;
      },
    };
  }

  override async begin(worker: PooledWorker, items: AsyncIterable<string>): Promise<void> {
    const { job, spec, assignment } = this.context;
    const { mount, source } = mounts.get((this.process = worker.process))!;
    this.#worker = source;
    mount.onFirst = (act) => (act === 'network' ? this.effects.addEffect(true) : this.effects.addChange(true));
    source.connect(this.source, this.meter);
    this.session.check();
    if (job.settings?.transfer?.keepsInputs) this.#copyingItems = await readPartItems(spec, assignment.from, items);
    if (worker.loaded) await mount.beginPart();
    if (mount.hasUsedNetwork) this.effects.addEffect();
  }

  /** Begins to fetch the files that the first page of items names. Further calls do nothing. */
  #prefetch(page: Uint8Array): void {
    if (!this.#hasPrefetched) this.source.prefetch(this.#listPaths(page));
    this.#hasPrefetched = true;
  }

  /** Learns which files the items name. */
  override watchItems(pages: Pages): Pages {
    return async () => {
      const page = await pages();
      if (page === undefined || (this.#itemBytes += page.raw.length) > itemBytesMax) return page;
      this.#items.push(page.raw);
      this.#prefetch(page.raw);
      return page;
    };
  }

  protected override async listChanges(worker: PooledWorker): Promise<readonly MountChange[]> {
    const { mount, source } = mounts.get(worker.process)!;
    const writes = await mount.endPart().finally(() => source.connect());
    this.#checkLocks(writes.locked);
    // A part that may run again resolves a conflict in that way, which keeps the content of each item.
    const changes = this.mayHaveEffects ? markYielding(writes.changes, writes.replaced) : writes.changes;
    if (this.#copyingItems === undefined) return changes;
    const changed = listChangedPaths(changes.map(({ change }) => change));
    return discardInputChanges(changes, await findCopies(this.session, this.#copyingItems, changed));
  }

  /** Other machines do not see a lock. So only the file of an item may be locked, because no other item uses it. */
  #checkLocks(locked: readonly string[]): void {
    if (locked.length === 0) return;
    const named = new Set(this.#items.flatMap((page) => this.#listPaths(page)));
    const path = locked.find((one) => !named.has(one));
    if (path !== undefined) throw this.session.fallBack({ kind: 'shared', path });
  }

  #listPaths(page: Uint8Array): string[] {
    return listItemPaths(page, this.context.job.settings?.folder ?? '/', this.context.spec.input);
  }
}

/** Lets the last writer of these files win. */
function markYielding(changes: readonly MountChange[], replaced: readonly ReplacedFile[]): MountChange[] {
  const files = new Map(replaced.map(({ path, ...yields }) => [path, yields]));
  return changes.map((one) => {
    const yields = files.get(one.change.path);
    return one.change.kind === 'expect' && yields !== undefined ? { change: { ...one.change, yields } } : one;
  });
}
