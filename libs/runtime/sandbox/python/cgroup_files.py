"""Reads and writes the files of cgroups."""

import os
import signal
import time

# Time to wait until killed processes have left their cgroup (seconds). A process leaves its cgroup when it is reaped.
GONE_S = 0.2
LOOK_S = 0.002


def write(path: str, file: str, text: str) -> None:
    with open(os.path.join(path, file), 'w', encoding='ascii') as handle:
        handle.write(text)


def lines(path: str) -> list[str]:
    try:
        with open(path, encoding='utf-8', errors='replace') as handle:
            return handle.read().splitlines()
    except OSError:
        return []


def count(path: str, file: str, name: str) -> int:
    for line in lines(os.path.join(path, file)):
        key, _, value = line.partition(' ')
        if key == name:
            return int(value)
    return 0


def members(path: str) -> list[int]:
    """Returns the IDs of the processes in a cgroup. The kernel shows processes of other PID namespaces as 0. These are
    omitted, because `kill(0)` would kill the process group of the caller."""
    return [int(pid) for pid in lines(os.path.join(path, 'cgroup.procs')) if pid != '0']


def folders(path: str) -> list[str]:
    try:
        return [entry.name for entry in os.scandir(path) if entry.is_dir()]
    except OSError:
        return []


def empty(path: str) -> bool:
    """Kills all processes in the cgroup and removes the cgroup. Returns whether it was removed."""
    until = time.monotonic() + GONE_S
    while True:
        for pid in members(path):
            try:
                os.kill(pid, signal.SIGKILL)
            except OSError:
                pass
        if remove(path):
            return True
        if time.monotonic() > until:
            return False
        time.sleep(LOOK_S)


def remove(path: str) -> bool:
    try:
        os.rmdir(path)
    except FileNotFoundError:
        pass
    except OSError:
        return False
    return True


def family(pid: int) -> list[int]:
    """Returns a process and its descendants."""
    found, at = [pid], 0
    while at < len(found):
        path = '/proc/%d/task/%d/children' % (found[at], found[at])
        found += [int(child) for child in ' '.join(lines(path)).split()]
        at += 1
    return found
