"""Limits the memory and the number of processes of each worker, including its child processes. Uses cgroups v1, v2 or
both, if they are writable. If a reaper is replaced, the next reaper of the same executor uses the same cgroups."""

from __future__ import annotations

import contextlib
import os

from cgroup import Group, UnifiedGroup
from cgroup_files import empty, family, lines, write

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable

    from das_sandbox.json_types import JsonObject


# The controllers, and the names of the resources that they limit.
NAMES = {'memory': 'memory', 'pids': 'processes'}


class Cgroups:
    def __init__(self, groups: list[Group], reasons: list[str]) -> None:
        """`reasons`: the reasons why some resources are not limited."""
        self._groups = groups
        self._reasons = reasons
        # Cgroups to which a worker could not be added.
        self._failed = []
        # Cgroups of ended workers that still contain processes.
        self._left = []
        # The limit for all workers together, and the memory of the idle workers, by which it is higher (bytes).
        self.total = 0
        self._idle_bytes = 0

    def list_limited(self) -> list[str]:
        """Returns the resources that cgroups limit for every worker and its child processes."""
        found = {controller for group in self._groups if group not in self._failed for controller in group.controllers}
        return [name for controller, name in NAMES.items() if controller in found]

    def bound(self) -> dict[str, list[str]]:
        """Returns the limited resources, and the reasons why the others are not limited, but each reason only once."""
        reasons, self._reasons = self._reasons, []
        return {'cgroupLimits': self.list_limited(), 'reason': reasons}

    def add(self, pid: int, limits: JsonObject) -> bool:
        """Moves a worker to a new cgroup with limits in each hierarchy. If this fails in a hierarchy, its resources no
        longer count as limited. Returns True if a hierarchy has failed for the first time."""
        failed = len(self._failed)
        if 'total' in limits:
            self.total = limits['total']['memoryBytes']
        for group in self._groups:
            try:
                enter(group, pid, limits, self._idle_bytes)
            except OSError as fault:
                if group not in self._failed:
                    self._failed.append(group)
                    self._reasons.append('%s, since a worker could not be added to its cgroup' % reason(group, fault))
        return len(self._failed) > failed

    def limit(self, pid: int, limits: JsonObject) -> None:
        for group in self._groups:
            with contextlib.suppress(OSError):
                group.limit(pid, limits)

    def measure(self, pids: Iterable[int]) -> dict[int, int]:
        """Returns the memory of each worker and its child processes (bytes)."""
        groups = [group for group in self._groups if 'memory' in group.controllers]
        return {pid: sum(group.measure(pid) for group in groups) for pid in pids}

    def raise_total(self, idle_bytes: int) -> bool:
        """Lets all workers together use this much more than their limit. Returns False if the kernel has refused that,
        so that the old limit stays."""
        if self.total > 0 and idle_bytes != self._idle_bytes:
            try:
                for group in self._groups:
                    group.limit_total(self.total + idle_bytes)
            except OSError:
                return False
            self._idle_bytes = idle_bytes
        return True

    def limit_hits(self, pid: int) -> dict[str, int]:
        """Returns how often a limit was exceeded: {'memory': n, 'processes': n}."""
        hits = {'memory': 0, 'processes': 0}
        for group in self._groups:
            hits.update(group.limit_hits(pid))
        return hits

    def let_go(self, pid: int) -> None:
        """Moves the processes of a worker out of its cgroups, so that they outlive them."""
        for group in self._groups:
            with contextlib.suppress(OSError):
                group.let_go(pid)

    def remove(self, pid: int) -> None:
        """Removes the cgroups of a worker, and kills the processes in them."""
        self._left += [group.path(pid) for group in self._groups]
        self._left = [path for path in self._left if not empty(path)]

    def close(self) -> None:
        for path in self._left:
            empty(path)
        for group in self._groups:
            group.close()


def find(locks: str) -> Cgroups:
    """Creates a cgroup for the executor in each hierarchy where this is possible. `locks`: a folder for lock files."""
    groups, reasons = [], []
    for kind, base, controllers in hierarchies():
        group = kind(base, controllers, locks)
        try:
            group.open()
            groups.append(group)
        except OSError as fault:
            reasons.append(reason(group, fault))
    return Cgroups(groups, reasons)


def reason(group: Group, fault: OSError) -> str:
    return '%s: %s (%s)' % (
        ' and '.join(NAMES[name] for name in group.controllers),
        fault.strerror,
        fault.filename or group.base,
    )


def enter(group: Group, pid: int, limits: JsonObject, idle_bytes: int) -> None:
    """Moves a process and its child processes to a new cgroup. Raises OSError if that is not possible."""
    with contextlib.suppress(FileExistsError):
        os.mkdir(group.path(pid))
    group.limit(pid, limits)
    if 'total' in limits:
        group.limit_total(limits['total']['memoryBytes'] + idle_bytes)
    for member in family(pid):
        # The process may have exited.
        with contextlib.suppress(ProcessLookupError):
            write(group.path(pid), 'cgroup.procs', str(member))


def hierarchies() -> list[tuple[type[Group], str, list[str]]]:
    """Returns (class, folder of the current cgroup, controllers) for each hierarchy. Each controller occurs only
    once."""
    ours = {}
    for line in lines('/proc/self/cgroup'):
        _, names, path = line.split(':', 2)
        ours[names] = path
    wanted, found = {'memory', 'pids'}, []
    for line in lines('/proc/self/mounts'):
        _, point, kind, options = line.split(' ')[:4]
        if kind == 'cgroup':
            here = wanted.intersection(options.split(','))
            path = next((path for names, path in ours.items() if here and here <= set(names.split(','))), '/')
        elif kind == 'cgroup2':
            path = ours.get('', '/')
            here = wanted.intersection(
                *[set(' '.join(lines(os.path.join(own(point, path), 'cgroup.controllers'))).split())]
            )
        else:
            continue
        if here:
            wanted -= here
            found.append((Group if kind == 'cgroup' else UnifiedGroup, own(point, path), sorted(here)))
    return found


def own(point: str, path: str) -> str:
    """Returns the folder of the cgroup `path` in the hierarchy that is mounted at `point`. In a container, the visible
    hierarchy may start at the container's own cgroup. Then the folder is `point` itself."""
    whole = os.path.join(point, path.lstrip('/'))
    return whole if os.path.isdir(whole) else point
