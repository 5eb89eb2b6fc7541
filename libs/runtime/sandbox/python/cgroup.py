"""The cgroups of an executor and its workers in one hierarchy. BASE is the cgroup in which the executor was started:
BASE/das-EXECUTOR/WORKER
In cgroups v2, a cgroup that limits its subgroups must not contain processes. So all processes in BASE are first moved
to a separate subgroup:
BASE/das-members"""

from __future__ import annotations

import contextlib
import errno
import os

import file_locks
from cgroup_files import count, empty, folders, lines, members, remove, write

TYPE_CHECKING = False
if TYPE_CHECKING:
    from das_sandbox.json_types import JsonObject

MIB = 1024 * 1024
# The memory of the worker's own code, which does not count towards the limit of a job.
MEMORY_MORE = 16 * MIB
# The cgroup also contains the processes of the sandbox.
PROCESSES_MORE = 4
PREFIX = 'das-'
MEMBERS = PREFIX + 'members'
# Maximum number of tries to move all processes. One try may not be enough, because a process that is forked during a
# move stays behind.
MOVES_MAX = 20
# Maximum time to wait for the lock file of a cgroup hierarchy. Other processes hold the lock for a few milliseconds. If
# the wait takes longer than this, cgroups are not used.
ALONE_S = 2.0
UNITS = ('.service', '.scope')
# Attributes with which systemd marks a delegated cgroup. Root can set both, and other users can set the second one.
DELEGATED = ('trusted.delegate', 'user.delegate')


class Group:
    """The cgroup of an executor in cgroups v1. `base`: the existing cgroup in which it is created; `locks`: a folder
    for lock files."""

    # Files for the memory limit, for the common limit of memory and swap, and for the number of killed processes.
    MEMORY, SWAP, KILLED = 'memory.limit_in_bytes', 'memory.memsw.limit_in_bytes', 'memory.oom_control'
    # The lines of memory.stat for the memory that the kernel cannot drop: pages of processes, and files in memory.
    HELD = ('rss', 'shmem')

    def __init__(self, base: str, controllers: list[str], locks: str) -> None:
        self.base = base
        self.controllers = controllers
        self.locks = locks
        self.home = os.path.join(base, PREFIX + str(os.getppid()))

    def open(self) -> None:
        """Creates the cgroup. If the permission is missing, raises OSError and leaves no cgroup."""
        self._sweep()
        with contextlib.suppress(FileExistsError):
            os.mkdir(self.home)

    def close(self) -> None:
        """Removes the cgroup of the executor if it is empty. Another reaper of the same executor may still have workers
        in this cgroup."""
        remove(self.home)

    def path(self, worker: int) -> str:
        return os.path.join(self.home, str(worker))

    def limit(self, worker: int, limits: JsonObject) -> None:
        path = self.path(worker)
        if 'memory' in self.controllers:
            most = limits['memoryBytes'] + MEMORY_MORE
            write(path, self.MEMORY, str(most))
            # The file does not exist if the kernel does not count swap.
            if os.path.exists(os.path.join(path, self.SWAP)):
                write(path, self.SWAP, str(self.swap(most)))
        if 'pids' in self.controllers:
            write(path, 'pids.max', str(limits['processes'] + PROCESSES_MORE))

    def let_go(self, worker: int) -> None:
        """Moves the processes of a worker to the cgroup of the executor's own process."""
        aside = os.path.join(self.base, MEMBERS)
        for _ in range(MOVES_MAX):
            if members(self.path(worker)):
                self._move(self.path(worker), aside if os.path.isdir(aside) else self.base)

    def _move(self, source: str, target: str) -> None:
        for pid in members(source):
            # The process may have exited.
            with contextlib.suppress(ProcessLookupError):
                write(target, 'cgroup.procs', str(pid))

    def limit_total(self, memory: int) -> None:
        """Limits the memory of all workers together, so that the rest stays free for the node."""
        if 'memory' in self.controllers:
            write(self.home, self.MEMORY, str(memory + MEMORY_MORE))

    def measure(self, worker: int) -> int:
        """Returns the memory of a worker and its child processes (bytes)."""
        pairs = (line.partition(' ') for line in lines(os.path.join(self.path(worker), 'memory.stat')))
        return sum(int(value) for name, _, value in pairs if name in self.HELD)

    def swap(self, memory: int) -> int:
        """Returns the value for the SWAP file. In cgroups v1, this file limits memory and swap together."""
        return memory

    def limit_hits(self, worker: int) -> dict[str, int]:
        path, counts = self.path(worker), {}
        if 'memory' in self.controllers:
            counts['memory'] = count(path, self.KILLED, 'oom_kill')
        if 'pids' in self.controllers:
            counts['processes'] = count(path, 'pids.events', 'max')
        return counts

    def _sweep(self) -> None:
        """Removes the cgroups of executors that were killed together with their reapers."""
        with contextlib.suppress(OSError):
            for name in self._homes():
                if not os.path.isdir('/proc/' + name[len(PREFIX) :]):
                    home = os.path.join(self.base, name)
                    for worker in folders(home):
                        empty(os.path.join(home, worker))
                    remove(home)

    def _homes(self) -> list[str]:
        return [name for name in os.listdir(self.base) if name.startswith(PREFIX) and name[len(PREFIX) :].isdigit()]


class UnifiedGroup(Group):
    """The cgroup of an executor in cgroups v2."""

    MEMORY, SWAP, KILLED = 'memory.max', 'memory.swap.max', 'memory.events'
    HELD = ('anon', 'shmem')

    def __init__(self, base: str, controllers: list[str], locks: str) -> None:
        # If another executor has moved this process to `das-members`, the base is the cgroup that contains
        # `das-members`.
        super().__init__(base[: -len('/' + MEMBERS)] if base.endswith('/' + MEMBERS) else base, controllers, locks)
        self._aside = os.path.join(self.base, MEMBERS)

    def swap(self, memory: int) -> int:
        return 0

    def open(self) -> None:
        if not handed_over(self.base):
            raise OSError(errno.EPERM, 'systemd has not delegated it', self.base)
        with self._alone():
            try:
                self._hand_down_here()
                super().open()
                self._hand_down(self.home, '+')
            except OSError:
                remove(self.home)
                self._put_back()
                raise

    def close(self) -> None:
        super().close()
        with contextlib.suppress(OSError), self._alone():
            self._put_back()

    def _alone(self) -> contextlib.AbstractContextManager[None]:
        """Returns a context in which no other process of this user creates or removes cgroups in this base. Uses a lock
        file instead of a lock on the folder, because any user who can see the folder could lock it."""
        at = os.stat(self.base)
        return file_locks.held(os.path.join(self.locks, 'das-groups-%d-%d.lock' % (at.st_dev, at.st_ino)), ALONE_S)

    def _hand_down_here(self) -> None:
        for _ in range(MOVES_MAX):
            self._move_aside()
            try:
                return self._hand_down(self.base, '+')
            except OSError as fault:
                if fault.errno != errno.EBUSY:
                    raise
        raise OSError(errno.EBUSY, 'its processes cannot be moved', self.base)

    def _move_aside(self) -> None:
        # Only the root cgroup has no file `cgroup.type`. The root cgroup can contain both processes and cgroups, so its
        # processes stay there.
        if os.path.exists(os.path.join(self.base, 'cgroup.type')) and members(self.base):
            with contextlib.suppress(FileExistsError):
                os.mkdir(self._aside)
            self._move(self.base, self._aside)

    def _hand_down(self, path: str, sign: str) -> None:
        write(path, 'cgroup.subtree_control', ' '.join(sign + name for name in self.controllers))

    def _put_back(self) -> None:
        """If no executor has a cgroup in the base, moves the processes back from `das-members` to the base."""
        if os.path.isdir(self._aside) and not self._homes():
            self._hand_down(self.base, '-')
            self._move(self._aside, self.base)
            remove(self._aside)


def handed_over(path: str) -> bool:
    """Returns whether a memory limit of this cgroup is safe for the other processes of the same systemd unit. Normally,
    if the kernel kills one process because of the limit, systemd stops the whole unit. But the unit continues to run if
    the cgroup is delegated, or if the unit is a login session."""
    while path not in ('', '/'):
        path, name = os.path.split(path)
        if name.endswith(UNITS):
            is_marked = any(marked(os.path.join(path, name), mark) for mark in DELEGATED)
            return name.startswith('session-') or is_marked or is_delegated(name, '/user@' in path)
    return True


def is_delegated(unit: str, is_of_user: bool) -> bool:
    """Asks systemd. The manager of a user marks no cgroup, and the system's manager does so only since version 251."""
    # Most starts do not need this module, which loads slowly.
    import subprocess

    command = ['systemctl', '--user' if is_of_user else '--system', 'show', '--property=Delegate', '--', unit]
    env = {'PATH': os.environ.get('PATH', os.defpath), 'XDG_RUNTIME_DIR': '/run/user/%d' % os.getuid()}
    try:
        reply = subprocess.run(command, env=env, cwd='/', stdin=subprocess.DEVNULL, capture_output=True, check=False)
    except OSError:
        return False
    return reply.stdout == b'Delegate=yes\n'


def marked(path: str, name: str) -> bool:
    try:
        return os.getxattr(path, name) == b'1'
    except OSError:
        return False
