"""Hints for a variable or a module that a script expects, but does not find."""

from __future__ import annotations

import os
import sys
import traceback


def explain_variable(thrown: BaseException) -> str | None:
    """Returns a hint if the script has read a missing key of `os.environ`."""
    if not isinstance(thrown, KeyError) or not thrown.args or not isinstance(thrown.args[0], str):
        return None
    frames = [frame for frame, _ in traceback.walk_tb(thrown.__traceback__)]
    if not frames or frames[-1].f_locals.get('self') is not os.environ:
        return None
    return 'a job gets only the variables that you pass to it: add --env %s' % thrown.args[0][:200]


def explain_import(thrown: BaseException) -> str | None:
    """Returns a hint for a module that cannot be imported. The command line replaces it if the module is the user's own."""
    if not isinstance(thrown, ImportError):
        return None
    python = '%s (Python %d.%d.%d)' % (sys.executable, *sys.version_info[:3])
    name = thrown.name if isinstance(thrown, ModuleNotFoundError) else None
    if not name or '.' in name:
        return 'this ran on %s; if a package has another version there, choose an environment with --venv' % python
    if os.environ.get('VIRTUAL_ENV') or os.environ.get('CONDA_PREFIX'):
        remedy = 'install its package on every node, for example with `%s -m pip install %s`' % (sys.executable, name)
    else:
        create = 'python3 -m venv .venv && .venv/bin/pip install %s' % name
        remedy = 'install its package in an environment, for example with `%s`, and add --venv .venv' % create
    return '%s does not have %s: %s' % (python, name, remedy)
