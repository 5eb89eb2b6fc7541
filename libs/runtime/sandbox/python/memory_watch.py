"""Enforces the memory limits of workers that have no cgroup. Like the kernel, it kills the largest process of a worker
that exceeds its limit, or the largest of all if the workers together exceed theirs."""

from __future__ import annotations

import contextlib
import math
import os
import signal
from collections import Counter
from time import monotonic, process_time

from cgroup import MEMORY_MORE
from resident_memory import ProcessTable, estimate_memory

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterable

    from das_sandbox.json_types import JsonObject

# The next check is due when a worker that grows at this speed would reach a limit. One core fills about half as much.
GROWTH_BYTES_PER_S = 4 * 1024**3
PAUSE_S_MIN, PAUSE_S_MAX = 0.05, 2.0
# Pauses become longer if the checks would take more than this share of one core.
CPU_SHARE_MAX = 0.01


class MemoryWatch:
    def __init__(self) -> None:
        self._limits: dict[int, int] = {}
        self._total = math.inf
        self._table = None
        self._due = math.inf
        # The memory of the idle workers, by which the limit of all workers is higher.
        self.idle_bytes = 0
        # For each worker, the number of its processes that were killed.
        self.kills: Counter[int] = Counter()

    def limit(self, worker: int, limits: JsonObject) -> None:
        """Starts to watch a worker, or changes its limit."""
        self._limits[worker] = limits['memoryBytes'] + MEMORY_MORE
        if 'total' in limits:
            self._total = limits['total']['memoryBytes'] + MEMORY_MORE
        self._due = min(self._due, monotonic() + calculate_pause(limits['memoryBytes'], 0))

    def remove(self, worker: int) -> None:
        self._limits.pop(worker, None)
        del self.kills[worker]

    def check_if_due(self) -> float | None:
        """Returns the time until the next check (seconds), or None if no worker is watched."""
        if not self._limits:
            return None
        if monotonic() >= self._due:
            began = process_time()
            room = self.check()
            self._due = monotonic() + calculate_pause(room, process_time() - began)
        return max(0, self._due - monotonic())

    def estimate(self, workers: Iterable[int]) -> dict[int, int]:
        """Returns an upper bound for the memory of each worker and its child processes (bytes)."""
        table = self._table = ProcessTable(self._table)
        return {worker: sum(map(estimate_memory, table.find_family(worker))) for worker in workers}

    def check(self) -> float:
        """Enforces all limits once. Returns the estimated distance to the nearest one (bytes)."""
        used = self.estimate(self._limits)
        total = self._total + self.idle_bytes
        groups = [*(([worker], limit) for worker, limit in self._limits.items()), (list(used), total)]
        nearest = math.inf
        for workers, limit in groups:
            room = limit - sum(used[worker] for worker in workers)
            nearest = min(nearest, room)
            # After a kill, the total is measured again at the next check, when that memory is free.
            if room < 0 and self._enforce(workers, limit):
                used.update(dict.fromkeys(workers, 0))
        return nearest

    def _enforce(self, workers: list[int], limit: float) -> bool:
        """Kills the largest processes until the others fit. Returns whether it has killed any."""
        first = measure_workers(workers)
        if sum(first.values()) <= limit:
            return False
        # The pages of a process that exits during a measurement count twice. So the lower of two values decides.
        sizes = {key: min(size, first.get(key, 0)) for key, size in measure_workers(workers).items()}
        is_exceeded = sum(sizes.values()) > limit
        while sum(sizes.values()) > limit:
            worker, pid = max(sizes, key=sizes.__getitem__)
            del sizes[worker, pid]
            self.kill(worker, pid)
        return is_exceeded

    def kill(self, worker: int, pid: int) -> None:
        """Kills a process of a worker for its memory."""
        with contextlib.suppress(OSError):
            os.kill(pid, signal.SIGKILL)
            self.kills[worker] += 1


def measure_workers(workers: list[int]) -> dict[tuple[int, int], int]:
    """Returns the bytes by worker and process. Reads a new table, because an outdated one could name a foreign process."""
    table = ProcessTable()
    return {(worker, pid): size for worker in workers for pid, size in table.measure_shares(worker).items()}


def calculate_pause(room_bytes: float, cpu_s: float) -> float:
    return min(PAUSE_S_MAX, max(PAUSE_S_MIN, room_bytes / GROWTH_BYTES_PER_S, cpu_s / CPU_SHARE_MAX))
