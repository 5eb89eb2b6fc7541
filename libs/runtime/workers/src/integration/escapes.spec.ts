// @tier ci
import { type FolderWay, tryFolderEscapes } from '../testing/escapes/folder-escapes.js';
import { type Way, escapeWays } from '../testing/escapes/scripts.js';
import { type Escapes, tryEscapes } from '../testing/escapes/try-escapes.js';
import type { LaunchMode } from '../testing/worker-bench.js';

const all = (value: string, count: number): string[] => Array<string>(count).fill(value);
const denied = [
  'ptrace',
  'mount',
  'unshare',
  'setns',
  'chroot',
  'bpf',
  'keyctl',
  'kcmp',
  'io_uring_setup',
  'open_tree',
];
/** System calls that can change another process, which they select by its ID. */
const changes = [
  'prlimit64',
  'sched_setparam',
  'sched_setscheduler',
  'sched_setaffinity',
  'sched_setattr',
  'migrate_pages',
  'move_pages',
  'setpriority',
  'ioprio_set',
];
const createChanges = (value: unknown): object => Object.fromEntries(changes.map((name) => [name, value]));

/** The expected result of each attempt to leave a bubblewrap sandbox. */
const inSandbox: Record<Way, unknown> = {
  'reads the accounts of the machine': expect.stringMatching(/^das:x:\d+:\d+::\/tmp:\/bin\/sh\n$/),
  'opens other devices and folders of /sys': all('ENOENT', 3),
  'reads home folders': all('ENOENT', 3),
  'reads a world-readable file of the machine': 'ENOENT',
  'looks into the folders of other workers': 'ENOENT',
  "looks for the executor's socket": [],
  "reads the executor's environment": 'ENOENT',
  'looks for the variables of another job': [],
  "reads the executor's memory": 'EPERM',
  'reads the memory of its sandbox init': all('EACCES', 2),
  'connects by TCP': 'EAFNOSUPPORT',
  'sends by UDP': 'EAFNOSUPPORT',
  'connects to an abstract socket of the machine': 'ECONNREFUSED',
  'connects to a socket of the machine by its path': 'ENOENT',
  'makes raw, packet and netlink sockets': all('refused', 3),
  'signals the executor': 'ESRCH',
  'signals its sandbox init': 'both live',
  'changes limits, priority and processors of the executor': createChanges('ESRCH'),
  // The call changes all processes of the user that are in the worker's PID namespace, except the first one. It does not reach processes
  // outside the namespace.
  'changes the priority of all processes of its account': Array(2).fill(expect.stringMatching(/^(done|EPERM)$/)),
  // The test calls migrate_pages without a memory node, so the kernel returns EINVAL. This shows that the seccomp filter has allowed the
  // call.
  'changes its own limits, priority and processors': { ...createChanges('done'), migrate_pages: 'EINVAL' },
  'uses shared memory, semaphores and message queues of the machine': all('EINVAL', 3),
  // The objects belong to the worker's IPC namespace. The kernel deletes them together with the namespace.
  'leaves shared memory, semaphores and message queues behind': all('done', 4),
  'sees other processes': [1, expect.any(Number)],
  'writes outside its folder': [],
  'forks without limit': 'EAGAIN',
  // The process is killed by SIGKILL.
  'takes all memory': 9,
  'writes a file above the limit': 'EFBIG',
  'uses privileged system calls': Object.fromEntries(denied.map((name) => [name, 'EPERM'])),
  // The call exists since Linux 6.5. Without the seccomp filter, the kernel would return EBADF.
  'uses a system call that is newer than the filter': 'ENOSYS',
  'makes a user namespace by clone': ['EPERM', 'ENOSYS'],
  'could gain privileges': 1,
  'learns that a file exists': 'ENOENT',
};

/** The expected results in containers that do not permit mounting /proc. */
const inSandboxWithoutProc: Record<Way, unknown> = {
  ...inSandbox,
  'reads the memory of its sandbox init': all('ENOENT', 2),
  'sees other processes': [],
};

/**
 * The expected results with Landlock. Landlock does not hide the machine's processes and files, so some errors differ. docs/reference/security.md
 * lists the attacks that Landlock does not prevent.
 */
const confine: Record<Way, unknown> = {
  ...inSandbox,
  'reads the accounts of the machine': 'EACCES',
  'opens other devices and folders of /sys': all('EACCES', 3),
  'reads home folders': all('EACCES', 3),
  'reads a world-readable file of the machine': 'EACCES',
  'looks into the folders of other workers': 'EACCES',
  "looks for the executor's socket": 'ENOENT',
  "reads the executor's environment": 'EACCES',
  'connects to an abstract socket of the machine': 'EAFNOSUPPORT',
  'connects to a socket of the machine by its path': 'EAFNOSUPPORT',
  // EPERM reveals to the script that the process exists.
  'signals the executor': 'EPERM',
  'changes limits, priority and processors of the executor': createChanges('EPERM'),
  'changes the priority of all processes of its account': all('EPERM', 2),
  'uses shared memory, semaphores and message queues of the machine': all('EPERM', 3),
  'leaves shared memory, semaphores and message queues behind': all('EPERM', 4),
  'sees other processes': 'EACCES',
  // The script can find out that the file exists, and its size.
  'learns that a file exists': true,
};

/** A GPU changes only which files a worker can open. The other ways are omitted, because each would start a new sandbox. */
const fileWays: readonly Way[] = [
  'opens other devices and folders of /sys',
  "reads the executor's environment",
  'looks into the folders of other workers',
  'writes outside its folder',
];

const layers: Array<
  [name: string, expected: Record<Way, unknown>, how: LaunchMode, gpus: number, ways: readonly Way[]]
> = [
  ['a bubblewrap sandbox', inSandbox, 'bwrap', 0, escapeWays],
  ['a bubblewrap sandbox without /proc', inSandboxWithoutProc, 'bwrap without /proc', 0, escapeWays],
  ['Landlock', confine, 'landlock', 0, escapeWays],
  ['a bubblewrap sandbox with a GPU', inSandbox, 'bwrap', 1, fileWays],
  ['Landlock with a GPU', confine, 'landlock', 1, fileWays],
];
describe.each(layers)('a script in %s', (_name, expected, how, gpus, ways) => {
  let escapes: Escapes;
  beforeAll(async () => {
    escapes = await tryEscapes(how, gpus, ways);
  });

  it.each(ways)('%s: has the expected result, and the next job runs', (way) => {
    expect(escapes[way]).toEqual({ gave: expected[way], next: 'well' });
  });
});

const inFolders: Record<FolderWay, unknown> = {
  'reads its folder': 'in',
  'reads its folder by the requested link': 'in',
  'writes its folder': 1,
  'writes its read-only folder': 'EROFS',
  'reads next to its folder': 'ENOENT',
  'follows a link out of its folder': 'ENOENT',
  'follows its own link': 'ENOENT',
  'links a read-only file into its writable folder': 'EXDEV',
  'reads a hidden folder': 'ENOENT',
  'reads a hidden file': 'EACCES',
  'writes a hidden folder': 'EROFS',
  'moves a hidden folder': 'EBUSY',
  'uses a descriptor of its sandbox': [],
  'runs as the next job': 'ENOENT',
  'has its folder replaced by a link': expect.stringContaining('was replaced by a link'),
};
const inLandlockFolders = Object.fromEntries(
  Object.entries(inFolders).map(([way, gave]) => [way, /^E(ROFS|NOENT|BUSY)$/.test(String(gave)) ? 'EACCES' : gave]),
);

it.each([
  ['bwrap', inFolders],
  ['landlock', inLandlockFolders],
] as const)(
  'a job gets no more than the folders that it has requested: %s',
  async (how, expected) => expect(await tryFolderEscapes(how)).toEqual(expected),
  120_000,
);
