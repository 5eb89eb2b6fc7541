"""Confines a worker that has no namespaces. Uses Landlock and a system call filter."""

from __future__ import annotations

import os

from . import landlock, native, seccomp
from .metadata_guard import fork_guarded

TYPE_CHECKING = False
if TYPE_CHECKING:
    from das_sandbox.json_types import JsonObject

DEVICES = ('/dev/null', '/dev/zero', '/dev/full', '/dev/random', '/dev/urandom')


def confine(wanted: JsonObject) -> None:
    """`wanted`: {"readable": paths, "writable": paths, "exact": [{"path": path, "isWritable": bool}], "network": bool,
    "devices": paths, "hasGuard": bool}. The working folder stays writable. With a guard, returns in a child process."""
    exact = [(one['path'], one['isWritable']) for one in wanted['exact']]
    native.prctl(native.PR_SET_NO_NEW_PRIVS, 1)
    if wanted['hasGuard']:
        writable = [os.getcwd(), *map(os.path.realpath, wanted['writable'])]
        fork_guarded(writable + [path for path, is_writable in exact if is_writable])
    devices = (*DEVICES, *wanted['devices'])
    landlock.restrict(wanted['readable'], ('.', *devices, *wanted['writable']), wanted['network'], exact)
    seccomp.apply(wanted['network'], namespaces=False)
