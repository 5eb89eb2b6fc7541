"""The job whose call submits a job. That call lends its slot to the new job, so it can wait for it (ADR 4)."""

from __future__ import annotations

import os
import re
import traceback
from contextlib import suppress

from das_node import worker
from das_node.errors import DasError

NAME = re.compile(r'[A-Za-z0-9_-]{1,64}')


def find_parent() -> dict[str, str] | None:
    """Returns the job and the node of the running call. A child process of a workspace job finds them in its environment."""
    if worker.is_worker():
        # A thread that has outlived its item has no slot to lend.
        with suppress(RuntimeError):
            return {'job': worker.job, 'node': worker.node}
        return None
    parent = {'job': os.environ.get('DAS_JOB', ''), 'node': os.environ.get('DAS_NODE', '')}
    return parent if all(map(NAME.fullmatch, parent.values())) else None


def refuse_during_import() -> None:
    """Raises `DasError` if a worker is importing a module. The workers of each new cluster would import it again, without end."""
    frames = traceback.walk_stack(None) if worker.is_worker() else ()
    if any(frame.f_code.co_name == '_find_and_load' and 'importlib' in frame.f_code.co_filename for frame, _ in frames):
        raise DasError(
            'a worker cannot create a Cluster while it imports a module',
            hint="create it in a function, or below `if __name__ == '__main__':`",
        )
