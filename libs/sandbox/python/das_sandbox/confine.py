"""Confines a worker that has no namespaces. Uses Landlock and a system call filter."""

from __future__ import annotations

from . import landlock, native, seccomp

TYPE_CHECKING = False
if TYPE_CHECKING:
    from das_sandbox.json_types import JsonObject

DEVICES = ('/dev/null', '/dev/zero', '/dev/full', '/dev/random', '/dev/urandom')


def confine(wanted: JsonObject) -> None:
    """`wanted`: {"readable": paths, "writable": paths, "exact": [{"path": path, "isWritable": bool}], "network": bool}.
    The working folder stays writable."""
    exact = [(one['path'], one['isWritable']) for one in wanted['exact']]
    native.prctl(native.PR_SET_NO_NEW_PRIVS, 1)
    landlock.restrict(wanted['readable'], ('.', *DEVICES, *wanted['writable']), wanted['network'], exact)
    seccomp.apply(wanted['network'], namespaces=False)
