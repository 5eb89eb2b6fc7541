import { type WorkerGpu, listGpuAccess } from './gpu-access.js';
import { type JobFolders, listAliases } from './job-folders.js';

/** A file or folder of the host that the sandbox shows read-only at the same path. */
export interface BindMount {
  readonly path: string;
  /**
   * The target if the path is a symbolic link. The sandbox then gets the same link instead of a mount. For example, `/bin` links to
   * `usr/bin` on most systems.
   */
  readonly link?: string | undefined;
}

/** Folders of the host that scripts may use at the same path. */
export interface SharedFolders {
  readonly readable: readonly string[];
  readonly writable: readonly string[];
}

/** The sandbox of one fork server, created by bubblewrap. */
export interface BwrapPlan {
  /** True if the workers use the host's network. Otherwise, they have no network. */
  readonly network: boolean;
  /** True if the sandbox needs its own user namespace, because the node does not run as root. */
  readonly users: boolean;
  /** True if a new /proc can be mounted in the sandbox. */
  readonly proc: boolean;
  readonly shown: readonly BindMount[];
  /** The settings of the host, mostly in /etc. Those that do not exist are skipped. */
  readonly settings: readonly BindMount[];
  readonly shared: SharedFolders;
  readonly gpus?: readonly WorkerGpu[] | undefined;
  /** The folders of one job. Bubblewrap must get the shown ones as open files, in their order, from descriptor 3 on. */
  readonly folders?: JobFolders | undefined;
  /** The folder that contains the workers' folders. */
  readonly scratchRoot: string;
  /** The folder of the code cache, which contains the unpacked code and packages of jobs. */
  readonly codeRoot: string;
}

/**
 * Paths in the sandbox at which the fork server and the sandbox inits see the scratch folder and the code cache. Workers cannot see these
 * paths (see python/das_sandbox/worker_namespace.py).
 */
const hiddenScratch = '/.das/scratch';
const hiddenCode = '/.das/code';
/** HOME, TMPDIR and working folder of every sandboxed worker. */
export const workerHome = '/tmp';
/** Paths at which a worker sees its code, its packages, its input files and its output files. */
export const workerMounts = { code: '/code', packages: '/packages', files: '/files', output: '/output' } as const;
/** Folders of the sandbox in which no folder of the host can be shown. */
export const ownPaths = ['/proc', '/sys', '/dev', '/.das', ...Object.values(workerMounts)];

const firstHandle = 3;
const devices = ['null', 'zero', 'full', 'random', 'urandom'];
const deviceLinks = [
  ['/proc/self/fd', '/dev/fd'],
  ['/proc/self/fd/0', '/dev/stdin'],
  ['/proc/self/fd/1', '/dev/stdout'],
  ['/proc/self/fd/2', '/dev/stderr'],
] as const;
/**
 * Capabilities that root keeps in the sandbox. Sandbox inits need them to set up namespaces, to switch to the worker's user and to signal
 * its processes.
 */
const capabilities = ['SYS_ADMIN', 'SETUID', 'SETGID', 'CHOWN', 'DAC_OVERRIDE', 'FOWNER', 'KILL'];

/** Returns the arguments of bubblewrap that precede the program. The program inherits the environment of bubblewrap. */
export function createBwrapArgs(plan: BwrapPlan): string[] {
  return [
    '--die-with-parent',
    '--unshare-ipc',
    '--unshare-uts',
    ...(plan.network ? [] : ['--unshare-net']),
    ...(plan.users
      ? ['--unshare-user']
      : ['--cap-drop', 'ALL', ...capabilities.flatMap((cap) => ['--cap-add', `CAP_${cap}`])]),
    ...plan.shown.flatMap((mount) => createShownArgs('--ro-bind', mount)),
    '--dir',
    '/etc',
    // Each sandbox init mounts the worker's own files over these, which is possible only if they exist.
    ...['/etc/passwd', '/etc/group'].flatMap((path) => ['--ro-bind', '/dev/null', path]),
    ...plan.settings.flatMap((mount) => createShownArgs('--ro-bind-try', mount)),
    ...createFolderArgs(plan),
    ...createDeviceArgs(),
    ...createGpuArgs(plan.gpus),
    '--dir',
    workerHome,
    ...Object.values(workerMounts).flatMap((path) => ['--dir', path]),
    '--perms',
    '0700',
    '--dir',
    '/.das',
    '--bind',
    plan.scratchRoot,
    hiddenScratch,
    '--ro-bind',
    plan.codeRoot,
    hiddenCode,
    // The kernel lets a user namespace mount a new /proc only if a complete /proc is already visible in it. Sandbox inits mount their own
    // /proc over this one.
    ...(plan.users ? ['--bind', '/proc', '/proc'] : ['--dir', '/proc']),
    '--remount-ro',
    '/',
    '--chdir',
    hiddenScratch,
  ];
}

/** Returns the paths of the folders that the operator and the job have chosen, and the links to them. */
export function listChosenPaths({ shared, folders, shown, settings }: BwrapPlan): BindMount[] {
  const paths = [...shared.readable, ...shared.writable, ...(folders?.shown ?? []).map(({ path }) => path)];
  const mounted = [...paths, ...[...shown, ...settings].map(({ path }) => path)];
  return [...paths.map((path) => ({ path })), ...(folders === undefined ? [] : listAliases(folders, mounted))];
}

function createFolderArgs(plan: BwrapPlan): string[] {
  const { shared, folders } = plan;
  const mounts = [
    ...shared.readable.map((path) => ({ path, args: ['--ro-bind', path] })),
    ...(folders?.shown ?? []).map(({ path, isWritable }, index) => ({
      path,
      args: [isWritable ? '--bind-fd' : '--ro-bind-fd', String(firstHandle + index)],
    })),
    ...shared.writable.map((path) => ({ path, args: ['--bind', path] })),
  ];
  // A mount hides the earlier mounts below it.
  mounts.sort((one, other) => one.path.length - other.path.length);
  return [
    ...mounts.flatMap(({ path, args }) => [...createParentArgs(path), ...args, path]),
    ...listChosenPaths(plan).flatMap((mount) => (mount.link === undefined ? [] : createShownArgs('--bind', mount))),
    ...(folders?.hidden ?? []).flatMap(({ path, isFolder }) =>
      isFolder ? ['--tmpfs', path, '--remount-ro', path] : ['--ro-bind', '/dev/null', path],
    ),
  ];
}

type BindOption = '--bind' | '--ro-bind' | '--ro-bind-try' | '--dev-bind-try';

function createShownArgs(bind: BindOption, { path, link }: BindMount): string[] {
  return link === undefined ? createBindArgs(bind, path) : [...createParentArgs(path), '--symlink', link, path];
}

const createBindArgs = (bind: BindOption, path: string): string[] => [...createParentArgs(path), bind, path, path];

/**
 * Returns the arguments that create the missing parent folders of a path with mode 0755. Without `--dir`, these folders would have mode
 * 0700, and workers with their own user account could not access them.
 */
function createParentArgs(path: string): string[] {
  const folder = path.slice(0, path.lastIndexOf('/'));
  return folder === '' ? [] : ['--dir', folder];
}

const createDeviceArgs = (): string[] => [
  '--dir',
  '/dev',
  '--dir',
  '/dev/shm',
  ...devices.flatMap((name) => ['--dev-bind', `/dev/${name}`, `/dev/${name}`]),
  ...deviceLinks.flatMap(([to, path]) => ['--symlink', to, path]),
];

function createGpuArgs(gpus: BwrapPlan['gpus']): string[] {
  const access = listGpuAccess(gpus);
  return [
    ...access.devices.flatMap((path) => createBindArgs('--dev-bind-try', path)),
    ...access.readable.flatMap((path) => createBindArgs('--ro-bind-try', path)),
  ];
}
