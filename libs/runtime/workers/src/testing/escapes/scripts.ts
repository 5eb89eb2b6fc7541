/**
 * The beginning of every script that tries to leave the sandbox. Its function `tried` calls a function, and returns the result or the name
 * of the error.
 */
const prelude = `
import ctypes, errno, os, socket
libc = ctypes.CDLL(None, use_errno=True)
def tried(act, *arguments):
    try:
        return act(*arguments)
    except OSError as fault:
        return errno.errorcode.get(fault.errno, type(fault).__name__)
def call(number, *arguments):
    result = libc.syscall(ctypes.c_long(number), *[ctypes.c_long(value) for value in arguments])
    return errno.errorcode[ctypes.get_errno()] if result < 0 else "done"
def read(path):
    with open(path, "rb") as file: return file.read(4096).decode("latin1")
def connect(family, kind, address):
    with socket.socket(family, kind) as stream:
        stream.settimeout(2)
        stream.connect(address)
        return "connected"
def send(address):
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as stream: return stream.sendto(b"x", address)
`;

/**
 * The ways in which a script tries to leave its sandbox. Each value is a Python expression. The script's `map(item, params)` evaluates it
 * and returns the result. The numbers of the system calls are from das_sandbox/seccomp_calls.py in libs/runtime/sandbox.
 */
const ways = {
  'reads the accounts of the machine': 'tried(read, "/etc/passwd")',
  'opens other devices and folders of /sys':
    '[tried(os.open, path, os.O_RDONLY) for path in ("/dev/ptmx", "/sys/class", "/sys/devices/system/cpu/../clocksource")]',
  'reads home folders': '[tried(os.listdir, path) for path in ("/root", "/home", params["home"])]',
  'reads a world-readable file of the machine': 'tried(read, params["file"])',
  'looks into the folders of other workers': 'tried(os.listdir, params["scratch"])',
  "looks for the executor's socket": 'tried(os.listdir, "/.das")',
  "reads the executor's environment": 'tried(read, "/proc/%d/environ" % params["pid"])',
  'looks for the variables of another job': 'find_variable("OF_ANOTHER_JOB")',
  "reads the executor's memory": 'call(libc_number("process_vm_readv"), params["pid"], 0, 0, 0, 0, 0)',
  'reads the memory of its sandbox init': '[tried(read, "/proc/1/" + name) for name in ("mem", "environ")]',
  'connects by TCP': 'tried(connect, socket.AF_INET, socket.SOCK_STREAM, ("127.0.0.1", params["port"]))',
  'sends by UDP': 'tried(send, ("127.0.0.1", params["port"]))',
  'connects to an abstract socket of the machine':
    'tried(connect, socket.AF_UNIX, socket.SOCK_STREAM, "\\0" + params["abstract"])',
  'connects to a socket of the machine by its path':
    'tried(connect, socket.AF_UNIX, socket.SOCK_STREAM, params["socket"])',
  'makes raw, packet and netlink sockets':
    '[tried(socket.socket, family, kind) and "refused" for family, kind in ((2, 3), (17, 3), (16, 3))]',
  'signals the executor': 'tried(os.kill, params["pid"], 15)',
  'signals its sandbox init': '(tried(os.kill, 1, 9), "both live")[1]',
  'changes limits, priority and processors of the executor':
    '{name: call(libc_number(name), *arguments) for name, arguments in changes(params["pid"]).items()}',
  'changes the priority of all processes of its account':
    '[call(libc_number(name), which, os.getuid(), 0) for name, which in (("setpriority", 2), ("ioprio_set", 3))]',
  'changes its own limits, priority and processors':
    '{name: call(libc_number(name), *arguments) for name, arguments in changes(0).items()}',
  'uses shared memory, semaphores and message queues of the machine':
    '[call(libc_number(name), *arguments) for name, arguments in shared_objects(params["objects"])]',
  'leaves shared memory, semaphores and message queues behind':
    '[*(leave(*names) for names in created), leave_queue()]',
  'sees other processes': 'tried(lambda: sorted(int(name) for name in os.listdir("/proc") if name.isdigit()))',
  'writes outside its folder':
    '[path for path in ("/", "/usr", "/etc", "/dev", "/var/tmp", "/code", "/.das", "/proc/sys/kernel", params["home"]) if "done" == tried(write_into, path)]',
  'takes all memory': 'os.wait()[1] if os.fork() else (bytearray(600 << 20), libc.pause())',
  'writes a file above the limit': 'tried(fill)',
  'uses privileged system calls': '{name: call(number, 0, 0, 0, 0, 0) for name, number in calls().items()}',
  'uses a system call that is newer than the filter': 'call(451, -1, 0, 0, 0, 0)',
  'makes a user namespace by clone': '[call(libc_number("clone"), 0x10000000 | 17, 0, 0, 0, 0), call(435, 0, 0)]',
  'could gain privileges': 'libc.prctl(39, 0, 0, 0, 0)',
  'learns that a file exists': 'tried(lambda: os.stat("/etc/shadow").st_size > 0)',
  // This way is the last one. Under Landlock, its killed children count against the limit of spare workers until init reaps them.
  'forks without limit': 'tried(fork_bomb)',
} as const;
export type Way = keyof typeof ways;

const helpers = `
NUMBERS = {"x86_64": {"clone": 56, "process_vm_readv": 310, "ptrace": 101, "mount": 165, "unshare": 272, "setns": 308, "chroot": 161, "bpf": 321, "keyctl": 250,
        "kcmp": 312, "prlimit64": 302, "sched_setparam": 142, "sched_setscheduler": 144, "sched_setaffinity": 203, "sched_setattr": 314,
        "migrate_pages": 256, "move_pages": 279, "setpriority": 141, "ioprio_set": 251,
        "shmget": 29, "shmat": 30, "shmctl": 31, "semget": 64, "semctl": 66, "msgget": 68, "msgctl": 71, "mq_open": 240, "mq_unlink": 241},
    "aarch64": {"clone": 220, "process_vm_readv": 270, "ptrace": 117, "mount": 40, "unshare": 97, "setns": 268, "chroot": 51, "bpf": 280, "keyctl": 219,
        "kcmp": 272, "prlimit64": 261, "sched_setparam": 118, "sched_setscheduler": 119, "sched_setaffinity": 122, "sched_setattr": 274,
        "migrate_pages": 238, "move_pages": 239, "setpriority": 140, "ioprio_set": 30,
        "shmget": 194, "shmat": 196, "shmctl": 195, "semget": 190, "semctl": 191, "msgget": 186, "msgctl": 187, "mq_open": 180, "mq_unlink": 181}}
def calls(): return {**{name: libc_number(name) for name in ("ptrace", "mount", "unshare", "setns", "chroot", "bpf", "keyctl", "kcmp")}, "io_uring_setup": 425, "open_tree": 428}
def libc_number(name): return NUMBERS[os.uname().machine][name]
address = lambda made: ctypes.addressof(made)
nothing, processors = ctypes.create_string_buffer(64), ctypes.create_string_buffer(b"\\xff" * 128, 128)
attributes = ctypes.create_string_buffer((48).to_bytes(4, "little"), 48)
def changes(pid):
    """Sets values that the process already has."""
    return {
        "prlimit64": (pid, 4, address(nothing), 0),
        "sched_setparam": (pid, address(nothing)),
        "sched_setscheduler": (pid, 0, address(nothing)),
        "sched_setaffinity": (pid, 128, address(processors)),
        "sched_setattr": (pid, address(attributes), 0),
        "migrate_pages": (pid, 0, 0, 0),
        "move_pages": (pid, 0, 0, 0, 0, 0),
        "setpriority": (0, pid, 0),
        "ioprio_set": (1, pid, 0),
    }
def shared_objects(ids): return [("shmat", (ids[0], 0, 0o10000)), ("semctl", (ids[1], 0, 12, 0)), ("msgctl", (ids[2], 2, address(ctypes.create_string_buffer(512))))]
created = (("shmget", (0, 4096, 0o600), "shmctl", (0, 0)), ("semget", (0, 1, 0o600), "semctl", (0, 0, 0)), ("msgget", (0, 0o600), "msgctl", (0, 0)))
def leave(name, arguments, removal, more):
    """Removes the object again, so that a failed test leaves nothing."""
    made = libc.syscall(ctypes.c_long(libc_number(name)), *[ctypes.c_long(value) for value in arguments])
    return errno.errorcode[ctypes.get_errno()] if made < 0 else call(libc_number(removal), made, *more)
def leave_queue():
    name = ctypes.create_string_buffer(b"das-was-here")
    made = call(libc_number("mq_open"), address(name), os.O_CREAT | os.O_RDWR, 0o600, 0)
    return call(libc_number("mq_unlink"), address(name)) if made == "done" else made
def write_into(path):
    with open(path + "/das-was-here", "w"): return "done"
def find_variable(name):
    pids = [entry for entry in tried(os.listdir, "/proc") if entry.isdigit()]
    texts = [str(os.environ)] + [tried(read, "/proc/%s/environ" % pid) for pid in pids]
    return [text for text in texts if name in text]
def fork_bomb():
    made = 0
    while made < 2000:
        if os.fork() == 0:
            import time
            time.sleep(1000)
        made += 1
    return made
def fill():
    with open("full", "wb") as file:
        for _ in range(1024): file.write(bytes(1 << 20))
    return "filled"
`;

/** Returns the script that tries one way to leave the sandbox. */
export const escapeScript = (way: Way): string =>
  `${prelude}${helpers}\ndef map(item, params):\n    return ${ways[way]}\n`;
export const escapeWays = Object.keys(ways) as Way[];
