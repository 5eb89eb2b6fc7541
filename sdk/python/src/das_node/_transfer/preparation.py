"""The state of a worker before its first import, as in `multiprocessing.spawn.prepare`. Both sides use this module.

The node has already given the worker of a workspace job its flags, folder, variables and `sys.path`.
"""

from __future__ import annotations

import multiprocessing
import os
import sys
from importlib.machinery import ModuleSpec
from typing import NamedTuple

from das_node.errors import warn

from . import internals
from .namespace import MAIN, get_main_globals

# The first lock of a program selects the default method, which must not look like a change. A worker does not know
# the methods that libraries add, such as loky.
OTHER_START_METHODS = multiprocessing.get_all_start_methods()[1:]


class Preparation(NamedTuple):
    """The state of the caller that a module can read during its import. Calls share a session only if theirs are equal."""

    argv: list[str]
    # A sandbox lacks the script. With these three, its child processes would try to import it.
    start_method: str | None = None
    main_file: str | None = None
    main_module: str | None = None


def read_preparation(is_workspace_job: bool) -> Preparation:
    """Runs in the caller."""
    if not is_workspace_job:
        if sys.flags.optimize:
            raise ValueError('a sandbox lacks the option -O; omit it and PYTHONOPTIMIZE, or use sandbox=False')
        return Preparation(list(sys.argv))
    main = get_main_globals()
    method = multiprocessing.get_start_method(allow_none=True)
    chosen = method if method in OTHER_START_METHODS else None
    return Preparation(list(sys.argv), chosen, main.get('__file__'), getattr(main.get('__spec__'), 'name', None))


def hide_token(preparation: Preparation, token: str | None) -> Preparation:
    """Runs in the caller. Nodes and the readers of a job must not learn its token from the command line."""
    if not token or not any(token in str(word) for word in preparation.argv):
        return preparation
    warn('calls see *** instead of the token in sys.argv. Pass the token in DAS_TOKEN')
    return preparation._replace(argv=[str(word).replace(token, '***') for word in preparation.argv])


def apply_preparation(preparation: Preparation, node: str) -> None:
    """Runs in a worker, after it has got its empty `__main__`."""
    sys.argv = preparation.argv
    # Modules test the name or the parent, so that only the main process does their setup.
    multiprocessing.current_process().name = f'DasProcess-{node}-{os.getpid()}'
    internals.set_parent_process()
    multiprocessing.set_start_method(preparation.start_method, force=True)
    _prepare_main(preparation)


def _prepare_main(preparation: Preparation) -> None:
    main = sys.modules['__mp_main__'] = sys.modules[MAIN]
    if preparation.main_file:
        main.__file__ = preparation.main_file
    if preparation.main_module:
        main.__spec__ = ModuleSpec(preparation.main_module, None, origin=preparation.main_file)
        main.__package__ = main.__spec__.parent
