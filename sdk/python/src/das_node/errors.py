"""The exceptions of the package. All of them can be pickled, so a call can raise them too."""

from __future__ import annotations

import sys
import warnings
from collections.abc import Mapping
from concurrent.futures import BrokenExecutor
from typing import Any, TypeVar

C = TypeVar('C', bound=type)


def publish(cls: C) -> C:
    """Makes a class appear as `das_node.Name` in tracebacks and pickles."""
    cls.__module__ = 'das_node'
    return cls


@publish
class DasError(Exception):
    """Base class of the errors of this package.

    `code` is the error code of the cluster, `hint` says what to do next, and `problem` is all that the cluster reported.
    """

    def __init__(
        self,
        message: str = '',
        *,
        code: str | None = None,
        hint: str | None = None,
        problem: Mapping[str, Any] | None = None,
    ) -> None:
        super().__init__(message)
        self.problem = dict(problem or {})
        self.code: str | None = code or self.problem.get('code')
        self.hint: str | None = hint or self.problem.get('hint')

    def __str__(self) -> str:
        return f'{super().__str__()}; {self.hint}' if self.hint else super().__str__()


@publish
class NotReachable(DasError):
    """No cluster was found, or none of its nodes responds."""


@publish
class Refused(DasError):
    """The cluster rejected a request."""


@publish
class SessionLost(DasError):
    """The job that ran the call ended without its result. The call may have run."""


@publish
class NoPython(DasError):
    """No node has the Python version of this process, so no sandbox can load its functions."""


@publish
class VersionMismatch(DasError):
    """A call in a sandbox has imported another version of a package than this process. The call may have run."""


@publish
class WorkspaceUnavailable(DasError):
    """No machine can run calls with your files and your Python, for example because all belong to another user."""


@publish
class WorkerCrashed(DasError, BrokenExecutor):
    """A call has ended without a result, and without an exception of its own. Other calls continue.

    The message gives the cause: the worker died twice, exceeded a limit such as `memory` or `max_time`, or failed in
    its initializer. Or the call needed a file that other machines may not use, and your machine runs no calls.
    """


@publish
class CallTimeout(DasError, TimeoutError):
    """A call was stopped, because it neither ended nor reported progress within `call_timeout`."""


@publish
class RemoteError(DasError):
    """Replaces an exception of a call that cannot be pickled or unpickled. `type_name` is the name of its class."""

    def __init__(self, message: str = '', *, type_name: str = '', traceback: str = '') -> None:
        super().__init__(message)
        self.type_name = type_name
        self.traceback = traceback


@publish
class DasWarning(UserWarning):
    """A note of the cluster about a job, for example that a node cannot take part."""


def is_own_module(name: object) -> bool:
    """Returns whether a module belongs to this package."""
    return isinstance(name, str) and name.partition('.')[0] == __package__


def warn(message: str) -> None:
    """Warns of a difference from a local pool. The position is the nearest line outside this package."""
    frame, level = sys._getframe(), 1
    while frame.f_back and is_own_module(frame.f_globals.get('__package__')):
        frame, level = frame.f_back, level + 1
    warnings.warn(message, DasWarning, stacklevel=level)


class RemoteTraceback(Exception):
    """The `__cause__` of an exception of a call. Its text is the traceback in the worker."""

    def __str__(self) -> str:
        return f'\n"""\n{self.args[0]}"""'


class LockError(DasError):
    """The lock cannot be acquired."""


class LockTimeout(LockError):
    """Another holder kept the lock for longer than `wait`."""


class LockLost(LockError):
    """The lock has expired."""
