import { dirname, join } from 'node:path';
import type { RemoteSettings } from '@das/contracts/file-protocol';
import { type Clock, contains, listAncestors } from '@das/kernel';
import { createId } from '@das/platform/basics';
import type { MountPlan } from './messages.js';
import type { SoftwareUser } from './ports.js';
import type { SharedSoftware } from './running-mount.js';
import { SoftwareMount } from './software-mount.js';
import type { MountTemplate } from './mount-template.js';

/** One daemon has one thread, so it serves at most this number of workers. */
const softwareUsersMax = 16;
/** Each mount needs about 15 MB that the kernel cannot reclaim. */
const keptMax = 8;

/** A job, as the software mounts know it. */
export interface SoftwareJob {
  readonly job: string;
  readonly owner: string;
  readonly settings: Pick<RemoteSettings, 'profile' | 'sharedFolders'>;
}

interface JobMounts {
  readonly mounts: Set<SoftwareMount>;
  isSharing: boolean;
  /** The workers choose their mounts one after the other. */
  turn: Promise<unknown>;
}

/** The software mounts of one node. A mount outlives its job, and can serve the next job of the same user and profile (ADR 27). */
export class SoftwareMounts {
  readonly #jobs = new Map<string, JobMounts>();
  /** The key of each mount. It contains all that the mount depends on, apart from its answers. */
  readonly #keys = new Map<SoftwareMount, string>();
  /** The mounts without a job, the oldest first. */
  readonly #kept = new Set<SoftwareMount>();
  #isClosed = false;

  constructor(
    private readonly template: MountTemplate,
    private readonly clock: Clock,
  ) {}

  /** The number of mounts that wait for a job. */
  get keptCount(): number {
    return this.#kept.size;
  }

  /**
   * Must be called before each part. Returns whether the job shares its software. If not, the part needs a worker that was started after
   * such a result. `revision`: above 0, earlier answers are outdated, so the job stops sharing.
   */
  beginPart(job: string, revision: number): boolean {
    const state = this.#jobs.get(job) ?? { mounts: new Set(), isSharing: true, turn: Promise.resolve() };
    this.#jobs.set(job, state);
    if (revision > 0) stopSharing(state);
    return state.isSharing;
  }

  /** Returns undefined if the mount of the worker must serve all software itself. @throws the errors of `user`. */
  async join(job: SoftwareJob, user: SoftwareUser, plan: MountPlan): Promise<SharedSoftware | undefined> {
    const state = this.#jobs.get(job.job);
    // The files of a mount have one owner, but each worker of root has its own account.
    if (state?.isSharing !== true || plan.account !== undefined) return undefined;
    const folders = await selectFolders(job.settings.sharedFolders, user, plan);
    if (folders.length === 0) return undefined;
    const key = JSON.stringify([job.owner, job.settings.profile, plan.uid, plan.gid, folders]);
    const choosing = state.turn.then(async () => {
      const mount = this.#findOpen(state, key) ?? (await this.#adopt(state, key, user));
      if (!state.isSharing || this.#isClosed) return undefined;
      return (mount ?? this.#create(state, key, { user, plan, folders })).join(user);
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
    void state.turn.then(() => state.mounts.forEach((mount) => mount.release()));
  }

  /** Resolves when no process and no file of a mount is left. */
  async close(): Promise<void> {
    this.#isClosed = true;
    const mounts = [...this.#keys.keys()];
    for (const mount of mounts) mount.stop();
    await Promise.all(mounts.map(({ ended }) => ended));
  }

  #findOpen({ mounts }: JobMounts, key: string): SoftwareMount | undefined {
    return [...mounts].find((mount) => this.#fits(mount, key) && mount.userCount < softwareUsersMax);
  }

  #fits(mount: SoftwareMount, key: string): boolean {
    return mount.isUsable && this.#keys.get(mount) === key;
  }

  async #adopt(state: JobMounts, key: string, user: SoftwareUser): Promise<SoftwareMount | undefined> {
    const mount = [...this.#kept].findLast((one) => this.#fits(one, key));
    if (mount === undefined) return undefined;
    this.#kept.delete(mount);
    if (!(await mount.adopt(user))) return undefined;
    state.mounts.add(mount);
    return mount;
  }

  #create(
    state: JobMounts,
    key: string,
    start: { user: SoftwareUser; plan: MountPlan; folders: string[] },
  ): SoftwareMount {
    const { user, plan, folders } = start;
    const mount = new SoftwareMount({
      template: this.template,
      clock: this.clock,
      plan: toSoftwarePlan(plan),
      folders,
      extentPrefixes: user.extentPrefixes,
      onRetired: () => [...this.#jobs.values()].filter(({ mounts }) => mounts.has(mount)).forEach(stopSharing),
      onFree: () => this.#keep(mount),
    });
    this.#keys.set(mount, key);
    state.mounts.add(mount);
    void mount.ended.then(() => [this.#keys, this.#kept].forEach((mounts) => mounts.delete(mount)));
    return mount;
  }

  #keep(mount: SoftwareMount): void {
    this.#kept.add(mount);
    for (const old of [...this.#kept].slice(0, -keptMax)) old.stop();
  }
}

/** The cause would probably recur, and a mount of its own lets each worker handle it exactly. */
function stopSharing(state: JobMounts): void {
  state.isSharing = false;
  for (const mount of state.mounts) mount.retire();
}

/** Returns the folders that exist, and that neither contain nor lie in a folder of the node. */
async function selectFolders(folders: readonly string[], user: SoftwareUser, plan: MountPlan): Promise<string[]> {
  const taken = [...plan.mounts.map(({ target }) => target), ...Object.keys(plan.texts), '/proc', '/dev', '/.das'];
  const free = folders.filter((folder) => !taken.some((path) => contains(folder, path) || contains(path, folder)));
  // The mounts would ask for the folders above them one by one.
  const paths = [...new Set(free.flatMap(listAncestors))];
  const facts = new Map(await Promise.all(paths.map(async (path) => [path, await user.stat(path)] as const)));
  const isFolder = (path: string): boolean => facts.get(path)?.entry?.kind === 'folder';
  return free.filter((folder) => facts.get(folder)?.zone === 'software' && listAncestors(folder).every(isFolder));
}

/** The plan has nothing of the job, because the mount outlives it. */
const toSoftwarePlan = ({ store, uid, gid, extentBytes, reserveBytes }: MountPlan): MountPlan => ({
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
