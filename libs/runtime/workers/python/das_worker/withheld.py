"""Lets code fail if it reads an environment variable that its caller has, but has not sent. It would continue with a
default otherwise."""

from __future__ import annotations

import inspect
import os
import sys
from functools import wraps
from traceback import walk_stack

from .failures import OURS
from .retrying import Fail

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import AsyncIterator, Callable, Generator
    from types import FrameType
    from typing import Any, NoReturn

# Has the names, separated by spaces. Packages may read a name that begins with `?`.
WITHHELD = 'DAS_WITHHELD_VARIABLES'
MESSAGE = (
    'the code or one of its packages reads the environment variable {0}, which the caller has, but env= omits. '
    "Name it, as in env=['{0}'], or pass env='all', after your program has set it. "
    "To run without it, pass a dictionary, as in env={{'{0}': None}}"
)
# The modules that implement `os.environ`.
OF_ENVIRON = ('os', 'collections.abc', '_collections_abc')
STANDARD_LIBRARY = ('<frozen ', os.path.dirname(inspect.__file__) + os.sep)


class WithheldVariable(BaseException):
    """Passes `except Exception`, so that the code does not continue with a default."""


class Guard:
    """Surrounds code of the user. Raises Fail if that code has read a withheld variable."""

    def __init__(self, names: list[str]) -> None:
        self._is_probed = {os.fsencode(name.lstrip('?')): name[0] == '?' for name in names}
        self._pid = os.getpid()
        # The errors that have not arrived here. Code that has caught one can keep a default, so all later items fail.
        self._errors: list[BaseException] = []

    def check(self, name: bytes, frame: FrameType) -> None:
        """Raises an error if the code in `frame` depends on this missing variable."""
        if name not in self._is_probed:
            return
        sets_default = False
        while frame.f_back and frame.f_globals.get('__name__') in OF_ENVIRON:
            sets_default, frame = frame.f_code.co_name == 'setdefault', frame.f_back
        file = frame.f_code.co_filename
        is_package = file.startswith(STANDARD_LIBRARY) or '/site-packages/' in file or '/dist-packages/' in file
        # A package that sets a default has usually set the variable of the caller in the same way.
        if is_package and (self._is_probed[name] or sets_default):
            return
        # `getuser` tries USERNAME, which desktops set. For any other reader, it can be the login of a database.
        if file.startswith(OURS) or frame.f_globals.get('__name__') == 'getpass':
            return
        # The threads and processes of a pool survive only an ordinary exception. Their caller would wait forever.
        is_direct = any(one.f_code.co_filename.startswith(OURS) for one, _ in walk_stack(frame))
        error = (WithheldVariable if is_direct and os.getpid() == self._pid else Fail)(MESSAGE.format(name.decode()))
        self._errors.append(error)
        raise error

    def __enter__(self) -> None:
        if self._errors:
            raise Fail(str(self._errors[0]))

    def __exit__(self, kind: object, error: BaseException | None, trace: Any) -> None:
        if error is not None and error in self._errors:
            self._errors.remove(error)
            raise Fail(str(error)).with_traceback(trace) from None
        # Any other BaseException can be a cancellation.
        if self._errors and (error is None or isinstance(error, Exception)):
            raise Fail(str(self._errors[0]))

    def wrap(self, function: Callable[..., Any], is_async: bool) -> Callable[..., Any]:
        """Returns a guarded function of the same kind, with the same signature."""

        def call(*arguments: object) -> object:
            with self:
                value = function(*arguments)
            return self._iterate(value) if inspect.isgenerator(value) else value

        async def wait(*arguments: object) -> object:
            with self:
                return await function(*arguments)

        async def iterate(*arguments: object) -> AsyncIterator[object]:
            values = function(*arguments)
            try:
                with self:
                    async for value in values:
                        yield value
            finally:
                await values.aclose()

        return wraps(function)(iterate if inspect.isasyncgenfunction(function) else wait if is_async else call)

    def _iterate(self, values: Generator[object, Any, Any]) -> Generator[object, Any, None]:
        with self:
            yield from values


def guard_variables() -> Guard | None:
    """Must be called before the code of the user is loaded. Returns None if no variable is withheld."""
    names = os.environ.pop(WITHHELD, '').split()
    if not names:
        return None
    guard = Guard(names)

    class Variables(dict[bytes, bytes]):
        """Only the read of a missing variable reaches the guard, so the others cost nothing."""

        def __missing__(self, name: bytes) -> NoReturn:
            guard.check(name, sys._getframe(1))
            raise KeyError(name)

    vars(os.environ)['_data'] = vars(os.environb)['_data'] = Variables(os.environb)
    return guard
