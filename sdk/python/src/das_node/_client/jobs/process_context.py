"""The state that a call in a workspace job inherits from the process that makes it."""

from __future__ import annotations

import os
import re
import sys
from collections.abc import Mapping
from pathlib import Path
from typing import Any, NamedTuple

# The limits that `ulimit` sets, by their names in getrlimit(2).
LIMITS = ('CPU', 'FSIZE', 'DATA', 'STACK', 'CORE', 'NPROC', 'NOFILE', 'MEMLOCK', 'AS', 'RSS')
LINUX_LIMITS = ('SIGPENDING', 'MSGQUEUE', 'NICE', 'RTPRIO', 'RTTIME')


class ProcessContext(NamedTuple):
    """The state of this process at one moment. Calls share a session only if theirs are equal."""

    interpreter: str
    folder: str
    module_path: list[str]
    variables: Mapping[Any, Any]

    def __repr__(self) -> str:
        # Debuggers and test reports print local variables, and these can be secret.
        return f'<ProcessContext {self.folder}>'


def read_process_context(known: ProcessContext | None = None) -> ProcessContext:
    """Returns the current state. It is the object `known` if nothing has changed, which takes a few microseconds."""
    # The interface of `os.environ` decodes every name and value, which takes longer than the rest of `submit`.
    now = ProcessContext(sys.executable, os.getcwd(), sys.path, getattr(os.environ, '_data', os.environ))
    if known is not None and now == known:
        return known
    return now._replace(module_path=list(now.module_path), variables=dict(now.variables))


def read_variable_names(known: ProcessContext | None) -> ProcessContext:
    """Like `read_process_context`, for a sandbox. Its calls depend only on which variables this process has."""
    variables = getattr(os.environ, '_data', os.environ)
    if known is not None and known.variables.keys() == variables.keys():
        return known
    return ProcessContext('', '', [], dict.fromkeys(variables))


def describe_process_context(process_context: ProcessContext, added: Mapping[str, str]) -> dict[str, Any]:
    """Returns the fields of a manifest that describe this process. `added` are further variables."""
    interpreter, folder, module_path, variables = process_context
    paths = [os.fspath(path) for path in module_path if isinstance(path, (str, os.PathLike))]
    return {
        'folder': folder,
        'interpreter': os.path.join(folder, interpreter),
        # Other entries stay as they are, because the import hooks of editable packages use some that are no paths.
        'modulePath': [path or folder for path in paths],
        'variables': {**{os.fsdecode(name): os.fsdecode(value) for name, value in variables.items()}, **added},
        'umask': _read_umask(),
        'limits': _read_limits(),
    }


def read_scheduling() -> object:
    """Returns a value that changes with the priority and the processors of this thread."""
    if sys.platform != 'linux':
        return None
    return os.getpriority(os.PRIO_PROCESS, 0), os.sched_getscheduler(0), frozenset(os.sched_getaffinity(0))


def _read_umask() -> int:
    # `os.umask` can read the value only by changing it, which would affect the other threads.
    status = Path('/proc/self/status')
    found = status.exists() and re.search(r'^Umask:\s*(\d+)', status.read_text(errors='replace'), re.MULTILINE)
    return int(found[1], 8) if found else 0o022


def _read_limits() -> dict[str, list[int | None]]:
    # Windows does not have this module.
    import resource

    names = [name for name in LIMITS + LINUX_LIMITS if hasattr(resource, f'RLIMIT_{name}')]
    limits = {name: resource.getrlimit(getattr(resource, f'RLIMIT_{name}')) for name in names}
    return {name: [None if value < 0 else value for value in pair] for name, pair in limits.items()}
