"""Finds the processes of workers in /proc, and measures their resident memory. Pages of files do not count, because the
kernel can drop them."""

from __future__ import annotations

import os
from collections import defaultdict
from typing import NamedTuple

KIB = 1024


class Process(NamedTuple):
    """`inode` is that of its folder in /proc. It differs if another process has got the same ID."""

    inode: int
    parent: int
    session: int


class ProcessTable:
    """The processes of the machine. `earlier`: a table whose entries are reused, so that only changes are read."""

    def __init__(self, earlier: ProcessTable | None = None) -> None:
        with os.scandir('/proc') as entries:
            inodes = {int(entry.name): entry.inode() for entry in entries if entry.name.isdigit()}
        self._processes: dict[int, Process] = {}
        self._relatives: dict[int, list[int]] = defaultdict(list)
        for pid, inode in inodes.items():
            process = earlier._processes.get(pid) if earlier else None
            if process is None or process.inode != inode or process.parent not in inodes:
                process = read_process(pid, inode)
            if process is not None:
                self._processes[pid] = process
                self._relatives[process.parent].append(pid)
                self._relatives[process.session].append(pid)

    def find_family(self, worker: int) -> set[int]:
        """Returns a worker, its descendants, and the processes in their sessions, whose parent may have exited."""
        family, added = set(), {worker} & self._processes.keys()
        while added:
            family |= added
            added = {relative for pid in added for relative in self._relatives[pid]} - family
        return family

    def measure_shares(self, worker: int) -> dict[int, int]:
        """Returns the memory of each process of a worker (bytes). Shared pages are divided among their processes. This
        is slow, because the kernel visits each page."""
        family = self.find_family(worker)
        return {pid: measure_share(pid) for pid in family if not has_memory_of(pid, self._processes[pid].parent)}


def estimate_memory(pid: int) -> int:
    """Returns an upper bound for the memory of a process (bytes), in which shared pages count fully."""
    return sum(read_sizes(pid, 'status', b'RssAnon:', b'RssShmem:'))


def measure_share(pid: int) -> int:
    # Only root can read the first file of a process that is not dumpable.
    return sum(read_sizes(pid, 'smaps_rollup', b'Pss_Anon:', b'Pss_Shmem:')) or estimate_memory(pid)


def has_memory_of(pid: int, parent: int) -> bool:
    """Returns whether a process is between vfork and exec. It then reports all memory of its parent as its own. After a
    fork, these numbers differ, because the child maps the pages of files only when it uses them."""
    own, of_parent = (read_sizes(one, 'status', b'VmPeak:', b'VmData:', b'RssFile:') for one in (pid, parent))
    return own == of_parent


def read_process(pid: int, inode: int) -> Process | None:
    # The fields follow the name, which can contain any character.
    fields = read_file(pid, 'stat').rpartition(b')')[2].split()
    return Process(inode, int(fields[1]), int(fields[3])) if fields else None


def read_sizes(pid: int, file: str, *names: bytes) -> list[int]:
    return [int(line.split()[1]) * KIB for line in read_file(pid, file).split(b'\n') if line.startswith(names)]


def read_file(pid: int, name: str) -> bytes:
    """Returns no bytes if the process has exited or is hidden."""
    try:
        with open('/proc/%d/%s' % (pid, name), 'rb', buffering=0) as file:
            return file.read()
    except OSError:
        return b''
