import { existsSync } from 'node:fs';
import { readFile, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { limits } from '@das/contracts';
import { type RemoteSettings, fileExtentBytes } from '@das/contracts/file-protocol';
import {
  type Command,
  type JobFolders,
  type LaunchContext,
  createLibraryEnvironment,
  listGpuAccess,
} from '@das/sandbox';
import { findProgram, readEnvironment } from '@das/platform/basics';
import type { BindMount, MountPlan } from './messages.js';

/** The libraries that must have the version of the kernel module. The CUDA toolkit is the submitter's. */
const driverLibrary = /^lib(cuda|cudadebugger|nvcuvid|nvoptix|nvidia-[\w-]+)\.so(\.|$)/;
/** The folders in which distributions, containers and WSL have the driver. */
const systemFolders = [
  '/usr/lib/x86_64-linux-gnu',
  '/usr/lib/aarch64-linux-gnu',
  '/usr/lib64',
  '/usr/lib',
  '/usr/local/nvidia/lib64',
  '/usr/lib/wsl/lib',
  '/run/opengl-driver/lib',
];

/** Returns the paths of the node's GPU driver by their file names. */
async function findDriverFiles(): Promise<Map<string, string>> {
  // The toolkit has libraries with the same names in `stubs`, which serve only the linker.
  const chosen = (createLibraryEnvironment()['LD_LIBRARY_PATH']?.split(':') ?? []).filter(
    (path) => !path.endsWith('/stubs'),
  );
  const files = new Map<string, string>();
  for (const folder of [...chosen, ...systemFolders]) {
    const names = await readdir(folder).catch(() => []);
    for (const name of names.filter((one) => driverLibrary.test(one) && !files.has(one)))
      if (existsSync(join(folder, name))) files.set(name, join(folder, name));
  }
  const tool = findProgram('nvidia-smi', readEnvironment()['PATH']);
  return tool === undefined ? files : files.set('nvidia-smi', tool);
}

/** The folder below which a worker sees folders of the node. */
export const nodeFolder = '/.das';
/** The worker's private folder. */
const ownFolder = `${nodeFolder}/own`;
/** The name of $TMPDIR in the worker's private folder. */
export const tempName = 'tmp';
const driverFolder = `${nodeFolder}/driver`;

/** The modules that the submitter's file names would ask services of the submitter's machine. */
const nameServices = 'passwd: files\ngroup: files\nhosts: files dns\n';

/** Adds the variables that name folders of the node. The launcher does this itself, so only variables that replace its own need it. */
export function addMountVariables(
  variables: Command['env'],
  hasGpus: boolean,
  settings: RemoteSettings,
): Command['env'] {
  const { TMPDIR = '' } = settings.variables;
  const prependDriver = (name: string): string => [driverFolder, variables[name]].filter(Boolean).join(':');
  return {
    ...variables,
    DAS_WORKER_FOLDER: ownFolder,
    // The file service does not serve the excepted folders.
    TMPDIR: /^$|^\/(dev|run\/user)\//.test(TMPDIR) ? `${ownFolder}/${tempName}` : TMPDIR,
    // Otherwise `git status` would rewrite the index, and each change in .git makes a part fall back.
    GIT_OPTIONAL_LOCKS: '0',
    ...(hasGpus && { LD_LIBRARY_PATH: prependDriver('LD_LIBRARY_PATH') }),
    ...(hasGpus && variables['PATH'] !== undefined && { PATH: prependDriver('PATH') }),
  };
}

/** Returns all that the processes of a mount need for their start. */
export async function createMountPlan(
  settings: RemoteSettings,
  command: Command,
  context: LaunchContext,
): Promise<Omit<MountPlan, 'keepsNames'>> {
  const hasGpus = (context.gpus?.length ?? 0) > 0;
  const mounts = [
    ...(existsSync('/sys') ? [showAtSamePath('/sys', false)] : []),
    { source: context.folder, target: ownFolder, isWritable: true },
    ...(context.folders === undefined ? [] : listJobMounts(context.folders)),
    ...(hasGpus ? await listGpuMounts(context) : []),
  ];
  return {
    // The reaper and the next start of the node delete it, because its name begins like that of a worker's folder.
    store: `${context.folder}-mount`,
    argv: [command.file, ...command.args],
    preload: command.preload,
    env: addMountVariables(command.env, hasGpus, settings),
    folder: command.folder ?? ownFolder,
    umask: settings.umask,
    keepsInputs: settings.transfer?.keepsInputs,
    uid: settings.uid,
    gid: settings.gid,
    account: context.account,
    texts: await readTexts(settings),
    mounts: mounts.sort((one, other) => one.target.length - other.target.length),
    extentBytes: fileExtentBytes,
    reserveBytes: limits.freeDiskBytesMin,
    sharedMemoryBytes: context.limits.memoryBytes,
    processes: context.limits.processes,
    openFiles: settings.limits['NOFILE']?.[1] ?? undefined,
  };
}

const showAtSamePath = (path: string, isWritable: boolean): BindMount => ({ source: path, target: path, isWritable });

/** Shows each folder at its real path and at the requested one, and covers the hidden places in both. */
function listJobMounts({ shown, requested, hidden }: JobFolders): BindMount[] {
  const places = [
    ...shown.map((folder) => ({ ...folder, as: folder.path })),
    ...requested.filter(({ as, path }) => as !== path),
  ];
  // A path that leads through a link in another place needs no mount, because the worker can follow that link.
  const direct = places.filter(({ as, path }) =>
    places.every((outer) => !as.startsWith(`${outer.as}/`) || path === `${outer.path}${as.slice(outer.as.length)}`),
  );
  return direct.flatMap(({ path, as, isWritable }) => [
    { source: path, target: as, isWritable, isExact: true },
    ...hidden
      .filter((place) => place.path.startsWith(`${path}/`))
      .map((place) => ({
        source: place.isFolder ? '' : '/dev/null',
        target: `${as}${place.path.slice(path.length)}`,
        isWritable: false,
      })),
  ]);
}

async function listGpuMounts({ gpus }: LaunchContext): Promise<BindMount[]> {
  const devices = listGpuAccess(gpus).devices.filter((path) => existsSync(path));
  const files = [...(await findDriverFiles())];
  return [
    ...devices.map((path) => showAtSamePath(path, true)),
    ...files.map(([name, source]) => ({ source, target: `${driverFolder}/${name}`, isWritable: false })),
  ];
}

async function readTexts({ accounts }: RemoteSettings): Promise<MountPlan['texts']> {
  // The C library treats a missing file like an empty one.
  const readOwn = (path: string): Promise<string> => readFile(path, 'utf8').catch(() => '');
  return {
    '/etc/passwd': accounts.passwd,
    '/etc/group': accounts.group,
    '/etc/nsswitch.conf': nameServices,
    '/etc/resolv.conf': await readOwn('/etc/resolv.conf'),
    '/etc/hosts': await readOwn('/etc/hosts'),
  };
}
