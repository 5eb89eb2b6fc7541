"""Loads the user's script, and calls its functions with the arguments that they expect."""

from __future__ import annotations

import ast
import inspect
import linecache
import os
import sys
import types
from contextlib import nullcontext

from . import child_imports, failures
from .channel import Closed
from .das_module import make_das
from .definitions import FUNCTIONS, MAP_ALIAS, find_names, read_source
from .encode import decode_lines
from .exact import decode_exact
from .files import open_files
from .output_folder import enter_read_only_folder
from .own_environment import avoid_listing_home, check_unchanged, enter_folder, find_code_folder
from .streams import Streams
from .withheld import guard_variables

TYPE_CHECKING = False
if TYPE_CHECKING:
    from asyncio import AbstractEventLoop
    from collections.abc import Callable, Iterator, Mapping
    from typing import Any

    from .heads import PartHead, ScriptHead
    from .state import State

MODULE = 'das_job'


class Script:
    """A loaded script. `params`: the user's parameters; `das`: the module that the script can import."""

    def __init__(self, head: ScriptHead, state: State) -> None:
        self.params = head['params']
        self.files = open_files(head)
        self.module = types.ModuleType(MODULE)
        self.module.__file__ = place(head, self.module)
        if 'ownEnvironment' in head:
            avoid_listing_home()
        self.das = make_das(head, state)
        self.streams = self.das._streams = Streams(state.view)
        self._records = state.records
        self._loop = None
        sys.modules[MODULE] = self.module
        sys.modules['das'] = self.das
        text = read_source(head)
        # Libraries such as numba and dotenv look for files next to the path of the calling code.
        name = self.module.__file__ if find_code_folder(head) else head['filename']
        # Without a modification time, linecache uses these lines for tracebacks and does not look for a file.
        linecache.cache[name] = (len(text), None, text.splitlines(True), name)
        self._children = child_imports.ChildImports(head, text, self.module)
        enter_folder(head)
        if 'filesHint' in head:
            enter_read_only_folder()
            failures.read_only_folder.update(path=os.getcwd(), hint=head['filesHint'])
        code = compile(text, name, 'exec', dont_inherit=True)
        guard = self.das._variable_guard = guard_variables()
        with guard or nullcontext():
            self.streams.load(lambda: exec(code, self.module.__dict__))
        # True if the script can have kept `das.context`, so that items of different jobs must not overlap.
        self.is_bound = 'context' in self.das._read
        check_unchanged(head, self.module)
        self.functions = defined_functions(self.module, text, head)
        # The script of the Python client takes the guard, because each of its items can have many calls.
        if guard and self.das._variable_guard:
            for key, function in self.functions.items():
                self.functions[key] = guard.wrap(function, is_async(function)) if callable(function) else function
        self.decode_items = decode_exact if self.has('split') else decode_lines

    def has(self, name: str) -> bool:
        return callable(self.functions[name])

    def begin(self, head: PartHead) -> None:
        self.streams.begin(head['kind'], 'overlap' in head)
        self.describe_part(head)
        self.das._record_piece = self._records.add_piece if head['kind'] == 'map' and 'overlap' not in head else None

    def describe_part(self, head: Mapping[str, Any]) -> None:
        """Sets the properties of the module `das` for all code that belongs to no item in a place."""
        job, context = head.get('job'), head.get('context', {})
        if job != self.das.job:
            self._children.change_job(job, context)
            # The dict stays the same, so that `from das import context` never shows the values of an earlier job.
            self.das.context.clear()
            self.das.context.update(context)
        self.das.job = job
        self.das.part = head.get('part')
        self.das.attempt = head.get('attempt')
        self.das.is_repeat = head.get('isRepeat', False)
        self.das._record_piece = None
        self.das.traceparent = head.get('traceparent')
        if self.das.traceparent:
            os.environ['TRACEPARENT'] = self.das.traceparent
        else:
            os.environ.pop('TRACEPARENT', None)

    def caller(self, name: str, given: int) -> Callable[..., Any]:
        """Returns a function that calls the script's function with `given` arguments. The returned function also passes
        `params` if the script's function accepts it, and awaits the result of an async function."""
        function = self.functions[name]
        if not callable(function):
            raise TypeError('the script defines no callable %s' % name)
        extra = wants_params(function, given)
        if is_async(function):
            return self._awaiting(function, (self.params,) if extra else ())
        if not extra:
            return function
        params = self.params
        if given == 1:
            return lambda item: function(item, params)
        return lambda *arguments: function(*arguments, params)

    def _awaiting(self, function: Callable[..., Any], extra: tuple[object, ...]) -> Callable[..., Any]:
        return lambda *arguments: self.wait(function(*arguments, *extra))

    def wait(self, awaitable: Any) -> Any:
        import asyncio

        loop = self.get_loop()
        task = asyncio.ensure_future(awaitable, loop=loop)
        try:
            return loop.run_until_complete(task)
        except Closed:
            # A cancellation has interrupted the event loop. The coroutine learns of it as usual in asyncio.
            task.cancel()
            loop.run_until_complete(asyncio.wait([task]))
            raise

    def get_loop(self) -> AbstractEventLoop:
        """Returns the event loop of the worker. All parts use the same event loop, so that a connection or another
        resource that the script has opened in one part can be used in later parts."""
        if self._loop is None:
            import asyncio

            self._loop = asyncio.new_event_loop()
            asyncio.set_event_loop(self._loop)
        return self._loop

    def each(self, iterable: Any) -> Iterator[object]:
        """Yields the elements of an iterable. Also accepts async generators."""
        if not hasattr(iterable, '__aiter__'):
            yield from iterable
            return
        iterator = iterable.__aiter__()
        while True:
            try:
                yield self.wait(iterator.__anext__())
            except StopAsyncIteration:
                return

    def close(self, iterable: object) -> None:
        """Runs the `finally` blocks of a generator that has not ended."""
        if inspect.isgenerator(iterable):
            iterable.close()
        elif inspect.isasyncgen(iterable):
            self.wait(iterable.aclose())

    def drain(self, generator: object) -> list[object]:
        return list(self.each(generator))


def defined_functions(module: types.ModuleType, text: str, head: ScriptHead) -> dict[str, Any]:
    """Returns the functions in FUNCTIONS that the script defines, by name. Omits functions that the script only imports
    from other packages."""
    found = {name: getattr(module, name, None) for name in (*FUNCTIONS, MAP_ALIAS)}
    if any(getattr(value, '__module__', MODULE) != MODULE for value in found.values() if value is not None):
        # At least one function comes from another module. The script has either assigned it, which counts as a
        # definition, or only imported it. Only the source shows the difference.
        names = find_names(ast.parse(text), head['filename'], find_code_folder(head) or head.get('folder'))
        found = {name: value if name in names else None for name, value in found.items()}
    alias = found.pop(MAP_ALIAS)
    return {**found, 'map': found['map'] if callable(found['map']) else alias}


def place(head: ScriptHead, module: types.ModuleType) -> str:
    """Returns the path of the script. If the script is in a bundle or a real folder, also adds its folders to the module
    search path, as if Python had been started with the script."""
    sys.path[:] = head.get('ownEnvironment', {}).get('modulePath', sys.path)
    folder = find_code_folder(head) or head.get('folder')
    if not folder:
        return head['filename']
    path = os.path.join(folder, head['filename'])
    if head.get('folder'):
        # Python must not write compiled files to the bundle. If workers have no user ID of their own, file permissions
        # do not prevent this.
        sys.dont_write_bytecode = True
        failures.known_folder(folder)
    for wanted in (head.get('packages'), folder, os.path.dirname(path)):
        if wanted and wanted not in sys.path:
            sys.path.insert(0, wanted)
    package = os.path.dirname(head['filename']).replace('/', '.')
    if package and all(part.isidentifier() for part in package.split('.')):
        module.__package__ = package
    return path


def is_async(function: Callable[..., Any]) -> bool:
    return inspect.iscoroutinefunction(function) or inspect.iscoroutinefunction(function.__call__)


def wants_params(function: Callable[..., Any], given: int) -> bool:
    """Returns whether the function accepts `params` after `given` positional arguments. This is the case if its next
    argument has no default value, or has the name `params`."""
    try:
        signature = inspect.signature(function)
    except (TypeError, ValueError):
        return False
    places = [p for p in signature.parameters.values() if p.kind in (p.POSITIONAL_ONLY, p.POSITIONAL_OR_KEYWORD)]
    if len(places) <= given:
        return False
    following = places[given]
    return following.default is inspect.Parameter.empty or following.name == 'params'
