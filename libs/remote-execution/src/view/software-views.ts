import { dirname, join } from 'node:path';
import type { CopySettings } from '@das/contracts';
import type { Clock } from '@das/kernel';
import { createId } from '@das/platform/basics';
import { contains, listAncestors } from '../core/path-names.js';
import type { ViewPlan } from './messages.js';
import type { SoftwareUser } from './ports.js';
import type { SharedSoftware } from './running-view.js';
import { SoftwareView } from './software-view.js';
import type { ViewTemplate } from './view-template.js';

/** One daemon has one thread, so it serves at most this number of workers. */
const softwareUsersMax = 16;
/** Each view needs about 15 MB that the kernel cannot reclaim. */
const keptMax = 8;

/** A job, as the views of software know it. */
export interface SoftwareJob {
  readonly job: string;
  readonly owner: string;
  readonly settings: Pick<CopySettings, 'profile' | 'sharedFolders'>;
}

interface JobViews {
  readonly views: Set<SoftwareView>;
  isSharing: boolean;
  /** The workers choose their views one after the other. */
  turn: Promise<unknown>;
}

/** The views of software of one node. A view outlives its job, and can serve the next job of the same user and profile (ADR 109). */
export class SoftwareViews {
  readonly #jobs = new Map<string, JobViews>();
  /** The key of each view. It contains all that the view depends on, apart from its answers. */
  readonly #keys = new Map<SoftwareView, string>();
  /** The views without a job, the oldest first. */
  readonly #kept = new Set<SoftwareView>();
  #isClosed = false;

  constructor(
    private readonly template: ViewTemplate,
    private readonly clock: Clock,
  ) {}

  /** The number of views that wait for a job. */
  get keptCount(): number {
    return this.#kept.size;
  }

  /**
   * Must be called before each part. Returns whether the job shares its software. If not, the part needs a worker that was started after
   * such a result. `revision`: above 0, items change software, so the job stops sharing.
   */
  beginPart(job: string, revision: number): boolean {
    const state = this.#jobs.get(job) ?? { views: new Set(), isSharing: true, turn: Promise.resolve() };
    this.#jobs.set(job, state);
    if (revision > 0) stopSharing(state);
    return state.isSharing;
  }

  /** Returns undefined if the view of the worker must serve all software itself. @throws the errors of `user`. */
  async join(job: SoftwareJob, user: SoftwareUser, plan: ViewPlan): Promise<SharedSoftware | undefined> {
    const state = this.#jobs.get(job.job);
    // The files of a view have one owner, but each worker of root has its own account.
    if (state?.isSharing !== true || plan.account !== undefined) return undefined;
    const folders = await selectFolders(job.settings.sharedFolders, user, plan);
    if (folders.length === 0) return undefined;
    const key = JSON.stringify([job.owner, job.settings.profile, plan.uid, plan.gid, folders]);
    const choosing = state.turn.then(async () => {
      const view = this.#findOpen(state, key) ?? (await this.#adopt(state, key, user));
      if (!state.isSharing || this.#isClosed) return undefined;
      return (view ?? this.#create(state, key, { user, plan, folders })).join(user);
    });
    state.turn = choosing.catch(() => undefined);
    return choosing;
  }

  /** Is called when a job has ended. */
  release(job: string): void {
    const state = this.#jobs.get(job);
    this.#jobs.delete(job);
    if (state === undefined) return;
    state.isSharing = false;
    void state.turn.then(() => state.views.forEach((view) => view.release()));
  }

  /** Resolves when no process and no file of a view is left. */
  async close(): Promise<void> {
    this.#isClosed = true;
    const views = [...this.#keys.keys()];
    for (const view of views) view.stop();
    await Promise.all(views.map(({ ended }) => ended));
  }

  #findOpen({ views }: JobViews, key: string): SoftwareView | undefined {
    return [...views].find((view) => this.#fits(view, key) && view.userCount < softwareUsersMax);
  }

  #fits(view: SoftwareView, key: string): boolean {
    return view.isUsable && this.#keys.get(view) === key;
  }

  async #adopt(state: JobViews, key: string, user: SoftwareUser): Promise<SoftwareView | undefined> {
    const view = [...this.#kept].findLast((one) => this.#fits(one, key));
    if (view === undefined) return undefined;
    this.#kept.delete(view);
    if (!(await view.adopt(user))) return undefined;
    state.views.add(view);
    return view;
  }

  #create(
    state: JobViews,
    key: string,
    start: { user: SoftwareUser; plan: ViewPlan; folders: string[] },
  ): SoftwareView {
    const { user, plan, folders } = start;
    const view = new SoftwareView({
      template: this.template,
      clock: this.clock,
      plan: toSoftwarePlan(plan),
      folders,
      extentPrefixes: user.extentPrefixes,
      onRetired: () => [...this.#jobs.values()].filter(({ views }) => views.has(view)).forEach(stopSharing),
      onFree: () => this.#keep(view),
    });
    this.#keys.set(view, key);
    state.views.add(view);
    void view.ended.then(() => [this.#keys, this.#kept].forEach((views) => views.delete(view)));
    return view;
  }

  #keep(view: SoftwareView): void {
    this.#kept.add(view);
    for (const old of [...this.#kept].slice(0, -keptMax)) old.stop();
  }
}

/** The cause would probably recur, and a view of its own lets each worker handle it exactly. */
function stopSharing(state: JobViews): void {
  state.isSharing = false;
  for (const view of state.views) view.retire();
}

/** Returns the folders that exist, and that neither contain nor lie in a folder of the node. */
async function selectFolders(folders: readonly string[], user: SoftwareUser, plan: ViewPlan): Promise<string[]> {
  const taken = [...plan.mounts.map(({ target }) => target), ...Object.keys(plan.texts), '/proc', '/dev', '/.das'];
  const free = folders.filter((folder) => !taken.some((path) => contains(folder, path) || contains(path, folder)));
  // The mounts would ask for the folders above them one by one.
  const paths = [...new Set(free.flatMap(listAncestors))];
  const facts = new Map(await Promise.all(paths.map(async (path) => [path, await user.stat(path)] as const)));
  const isFolder = (path: string): boolean => facts.get(path)?.entry?.kind === 'folder';
  return free.filter((folder) => facts.get(folder)?.zone === 'software' && listAncestors(folder).every(isFolder));
}

/** The plan has nothing of the job, because the view outlives it. */
const toSoftwarePlan = ({ store, uid, gid, extentBytes, reserveBytes }: ViewPlan): ViewPlan => ({
  // The next start of the node deletes it, because its name begins like that of a worker's folder.
  store: join(dirname(store), `w-${createId()}-software`),
  isSoftware: true,
  argv: [],
  env: {},
  folder: '/',
  umask: 0,
  uid,
  gid,
  account: undefined,
  texts: {},
  mounts: [],
  keepsNames: false,
  extentBytes,
  reserveBytes,
  sharedMemoryBytes: extentBytes,
  processes: 0,
});
