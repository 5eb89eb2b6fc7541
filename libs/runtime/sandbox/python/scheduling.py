"""Gives a local worker the priorities and the processors of its submitter (ADR 25)."""

from __future__ import annotations

import contextlib
import os

from cgroup_files import family
from das_sandbox.native import syscall

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

    from das_sandbox.json_types import JsonObject

IOPRIO_SET = {'x86_64': 251, 'aarch64': 30}
IOPRIO_WHO_PROCESS = 1


def set_io_priority(thread: int, priority: int) -> None:
    if number := IOPRIO_SET.get(os.uname().machine):
        syscall(number, 'ioprio_set', IOPRIO_WHO_PROCESS, thread, priority)


SETTERS: dict[str, Callable[[int, Any], None]] = {
    'nice': lambda thread, nice: os.setpriority(os.PRIO_PROCESS, thread, nice),
    'policy': lambda thread, policy: os.sched_setscheduler(thread, policy[0], os.sched_param(policy[1])),
    'cpus': lambda thread, cpus: os.sched_setaffinity(thread, cpus),
    'ioPriority': set_io_priority,
}


def set_scheduling(worker: int, wanted: JsonObject) -> None:
    """Linux keeps these attributes for each thread, and an interpreter can be the child of a wrapper script."""
    for thread in (thread for pid in family(worker) for thread in list_threads(pid)):
        for name, value in wanted.items():
            # The thread can have exited.
            with contextlib.suppress(OSError):
                SETTERS[name](thread, value)


def list_threads(pid: int) -> list[int]:
    try:
        return [int(name) for name in os.listdir('/proc/%d/task' % pid)]
    except OSError:
        return []
