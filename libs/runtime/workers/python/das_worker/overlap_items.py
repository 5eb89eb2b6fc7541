"""Runs the items of a part that overlap: `async def` as coroutines, other functions in threads, and commands as
processes. The mappers for one item at a time report the outcomes."""

from __future__ import annotations

import asyncio
import inspect
from collections import deque
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from contextvars import copy_context
from functools import cache, partial

from das_sandbox.limits import allow_cpu

from . import failures
from .command import Command, Hopeless
from .command_mapper import CommandMapper
from .encode import decode_lines
from .items import Refused
from .mapping import ASYNC_GENERATOR, GENERATOR, Mapper, text_of
from .output_folder import item_folder
from .overlap import Overlap
from .script import is_async, wants_params
from .started import Outcome

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any, NoReturn

    from das_sandbox.json_types import JsonObject

    from .channel import Channel
    from .heads import MapHead
    from .script import Script
    from .state import State

# All parts use the same threads, so that a script can keep a connection in each thread.
get_threads = cache(lambda count: ThreadPoolExecutor(count, 'das-item'))
get_command_loop = cache(asyncio.new_event_loop)


class NoThread(Exception):
    """The system has refused the thread for an item."""


def map_at_once(channel: Channel, code: Script | Command, state: State, head: MapHead) -> JsonObject:
    """Runs a `map` part with several items at once. Returns the content of the message `ENDED`."""
    # `Overlap` observes the time slice and the rate, so the mappers must not.
    plain = head.copy()
    plain.pop('runMs', None)
    plain.pop('startsAhead', None)
    assert 'overlap' in head
    try:
        runner = (
            CommandItems(channel, code, plain)
            if isinstance(code, Command)
            else ScriptItems(channel, code, state, plain)
        )
    except TypeError as fault:
        return {'fatal': failures.describe(fault, str(fault), with_traceback=False)}
    runner.failures_max = head['overlap']['failuresMax']
    shared = state.output.share() if state.output and isinstance(runner, ScriptItems) else None
    try:
        end = Overlap(channel, state, head, runner.loop, runner).run()
    except Hopeless as fault:
        return {'fatal': fault.failure()}
    except NoThread as fault:
        # A retry would succeed, because it runs each item alone. The job would then be slow without a visible reason.
        hint = 'lower --items-per-slot, or raise --limit processes'
        return {'fatal': {'code': 'ITEM_LIMIT', 'message': str(fault), 'hint': hint}}
    left = shared.find() if shared else None
    return end if left is None else {'fatal': explain_shared_file(left)}


def explain_shared_file(name: str) -> JsonObject:
    return {
        'code': 'OUTPUT_SHARED',
        'message': 'the file %r belongs to no item, because items that run at once share the working directory' % name,
        'hint': 'write it into the folder das.output_dir()',
    }


def run_in_thread(loop: asyncio.AbstractEventLoop, count: int, run: Callable[[], Outcome]) -> asyncio.Future[Outcome]:
    try:
        return loop.run_in_executor(get_threads(count), copy_context().run, run)
    except RuntimeError:
        raise NoThread('the worker cannot start the threads for %d items at once' % count) from None


def fail_at_once(loop: asyncio.AbstractEventLoop, report: Callable[[], None]) -> asyncio.Future[Outcome]:
    return end_at_once(loop, Outcome(report, True))


def end_at_once(loop: asyncio.AbstractEventLoop, outcome: Outcome) -> asyncio.Future[Outcome]:
    future = loop.create_future()
    future.set_result(outcome)
    return future


def throw(thrown: BaseException) -> NoReturn:
    raise thrown


class ScriptItems(Mapper):
    # This mapper only reports items that have already run.
    obeys_stop = False

    def __init__(self, channel: Channel, script: Script, state: State, head: MapHead) -> None:
        super().__init__(channel, script, state, head)
        self.loop = script.get_loop()
        self._function = script.functions['map']
        self._extra = (script.params,) if wants_params(self._function, 1) else ()
        self._is_async = is_async(self._function) or inspect.isasyncgenfunction(self._function)
        self._output = state.output
        assert 'overlap' in head
        self._base, self._threads = head.get('base'), head['overlap']['runningMax']
        self._waiting: deque[bytes] = deque()
        # The items that are not reported, with the function that deletes their files.
        self._started: deque[tuple[object, ExitStack]] = deque()

    def add_page(self, count: int, block: bytes) -> None:
        self._waiting.extend(block[:-1].split(b'\n') if count else ())

    def allow_cpu(self, items: int) -> None:
        """The items share one process. If it exceeds the sum of their limits, the executor runs each of them alone."""
        allow_cpu(self.cpu_ms and self.cpu_ms * items)

    def start(self, number: int) -> asyncio.Future[Outcome]:
        line = self._waiting.popleft() if self._base is None else b'%d' % (self._base + number)
        try:
            [item] = decode_lines(line)
        except (ValueError, RecursionError, MemoryError):
            return fail_at_once(self.loop, partial(self._map_line, line))
        cleanup = ExitStack()
        if self.files is not None:
            item = self.files.open(number, item)
            self.files.keep_last(cleanup)
        self._started.append((item, cleanup))
        # The task or thread of the item gets a copy of this context.
        item_folder.set(self._output.create(number, item) if self._output else None)
        if self._is_async:
            return self.loop.create_task(self._await(item))
        return run_in_thread(self.loop, self._threads, partial(self._call, item))

    def _call(self, item: object) -> Outcome:
        try:
            value = self._function(item, *self._extra)
            return self._succeed(list(value) if type(value) is GENERATOR else value)
        except BaseException as thrown:
            return Outcome(partial(self._replay, partial(throw, thrown)), True)

    async def _await(self, item: object) -> Outcome:
        try:
            value = self._function(item, *self._extra)
            value = value if type(value) is ASYNC_GENERATOR else await value
            return self._succeed([one async for one in value] if type(value) is ASYNC_GENERATOR else value)
        except BaseException as thrown:
            return Outcome(partial(self._replay, partial(throw, thrown)), True)

    def _succeed(self, value: object) -> Outcome:
        return Outcome(partial(self._replay, lambda: value), False)

    def _replay(self, end: Callable[[], Any]) -> None:
        """Maps the next item with a function that only returns its result or raises its exception."""
        item, cleanup = self._started.popleft()
        self.call = lambda _: end()
        with cleanup:
            self._map((item,))

    def fail_next(self, failure: JsonObject) -> None:
        self._fail_with(failure, text_of(self._started.popleft()[0]))


class CommandItems(CommandMapper):
    def __init__(self, channel: Channel, command: Command, head: MapHead) -> None:
        super().__init__(channel, command, head)
        self.loop = get_command_loop()
        assert 'overlap' in head
        self._threads = head['overlap']['runningMax']

    def add_page(self, count: int, block: bytes) -> None:
        self.items.add_page(count, block)

    def allow_cpu(self, items: int) -> None:
        """Each command has its own limit."""

    def start(self, number: int) -> asyncio.Future[Outcome] | None:
        """Starts the process in this thread, because the process inherits the working directory of its item."""
        item = self.items.get(number)
        if isinstance(item, Refused):
            return fail_at_once(self.loop, partial(self.fail, item.failure))
        if self.is_skipped(number):
            return end_at_once(self.loop, Outcome(self.skip, False))
        finish = self.start_item(number, item)
        return None if finish is None else run_in_thread(self.loop, self._threads, finish)

    def fail_next(self, failure: JsonObject) -> None:
        self.fail(failure)
