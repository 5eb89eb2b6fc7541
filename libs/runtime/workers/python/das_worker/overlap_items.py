"""Runs the items of a part that overlap: `async def` as coroutines, other functions in threads, and commands as
processes."""

from __future__ import annotations

import asyncio
import inspect
import threading
from collections import deque
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from contextvars import copy_context
from functools import cache, partial

from das_sandbox.limits import allow_cpu

from . import failures
from .command import Command, Hopeless
from .command_mapper import SKIPPED, CommandMapper
from .encode import encode
from .exact import encode_exact
from .items import Refused
from .mapping import ASYNC_GENERATOR, GENERATOR, refuse_line, text_of, to_checked_result, to_thrown
from .outcomes import Outcome, to_failure, to_pairs
from .output_folder import item_folder
from .overlap import Overlap
from .pairs import Pairs, PairsError
from .script import is_async, wants_params
from .script_batches import Batch, Outcomes, ScriptBatches, describe_thrown

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import TypeVar

    from das_sandbox.json_types import JsonObject

    from .channel import Channel
    from .heads import MapHead
    from .overlap import Running
    from .script import Script
    from .state import State

    Result = TypeVar('Result')

# All parts use the same threads, so that a script can keep a connection in each thread.
get_threads = cache(lambda count: ThreadPoolExecutor(count, 'das-item'))
get_command_loop = cache(asyncio.new_event_loop)


class NoThread(Exception):
    """The system has refused the thread for an item."""


def map_at_once(channel: Channel, code: Script | Command, state: State, head: MapHead) -> JsonObject:
    """Runs a `map` part with several items at once. Returns the content of the message `ENDED`."""
    assert 'overlap' in head
    try:
        if isinstance(code, Command):
            runner = CommandItems(channel, code, head)
        elif 'batchSize' in head:
            runner = BatchItems(code, state, head, head['overlap']['runningMax'])
        else:
            runner = ScriptItems(code, state, head['overlap']['runningMax'], head['buckets'], head.get('base'))
    except TypeError as fault:
        return {'fatal': failures.describe(fault, str(fault), with_traceback=False)}
    shared = state.output.share() if state.output and isinstance(runner, ScriptItems) else None
    try:
        end = Overlap(channel, state, head, runner.loop, runner).run()
    except Hopeless as fault:
        return {'fatal': fault.failure()}
    except NoThread as fault:
        return {'fatal': explain_no_thread(fault)}
    left = shared.find() if shared else None
    return end if left is None else {'fatal': explain_shared_file(left)}


def explain_no_thread(fault: NoThread) -> JsonObject:
    """A retry would succeed, because it runs each item alone. The job would then be slow without a visible reason."""
    return {'code': 'ITEM_LIMIT', 'message': str(fault), 'hint': 'lower --items-per-slot, or raise --limit processes'}


def explain_shared_file(name: str) -> JsonObject:
    return {
        'code': 'OUTPUT_SHARED',
        'message': 'the file %r belongs to no item, because items that run at once share the working directory' % name,
        'hint': 'write it into the folder das.output_dir()',
    }


def run_in_thread(loop: asyncio.AbstractEventLoop, count: int, run: Callable[[], Result]) -> asyncio.Future[Result]:
    try:
        return loop.run_in_executor(get_threads(count), copy_context().run, run)
    except RuntimeError:
        raise NoThread('the worker cannot start the threads for %d items at once' % count) from None


def end_at_once(loop: asyncio.AbstractEventLoop, outcome: Outcome) -> Running:
    future = loop.create_future()
    future.set_result(outcome)
    return future


def record(state: State, number: int, outcome: Outcome) -> Outcome:
    state.records.add(number, outcome.frame)
    return outcome


class ScriptItems:
    def __init__(self, script: Script, state: State, threads: int, buckets: int = 0, base: int | None = None) -> None:
        # Raises TypeError if the script has no such function.
        script.caller('map', 1)
        self.loop = script.get_loop()
        self._script, self._state = script, state
        self._function = script.functions['map']
        self._extra = (script.params,) if wants_params(self._function, 1) else ()
        self._is_async = is_async(self._function) or inspect.isasyncgenfunction(self._function)
        self._to_line = encode_exact if script.has('gather') else encode
        self._pairs = Pairs(script, buckets) if buckets else None
        self._base, self._threads = base, threads
        self._waiting: deque[bytes] = deque()
        # The items that are not reported, with the function that deletes their files.
        self._started: dict[int, tuple[object, ExitStack]] = {}
        # All threads share one encoder.
        self._encoding = threading.RLock()

    def add_page(self, count: int, block: bytes) -> None:
        self._waiting.extend(block[:-1].split(b'\n') if count else ())

    def allow_cpu(self, items: int) -> None:
        """The items share one process, which gets the sum of their limits."""
        allow_cpu(self._state.cpu_ms and self._state.cpu_ms * items)

    def start(self, number: int) -> Running:
        line = self._waiting.popleft() if self._base is None else b'%d' % (self._base + number)
        try:
            [item] = self._script.decode_items(line)
        except (ValueError, RecursionError, MemoryError) as thrown:
            return end_at_once(self.loop, record(self._state, number, refuse_line(number, line, thrown)))
        cleanup, files, output = ExitStack(), self._script.files, self._state.output
        if files is not None:
            item = files.open(number, item)
            files.keep_last(cleanup)
        self._started[number] = (item, cleanup)
        # The task or thread of the item gets a copy of this context.
        item_folder.set(output.create(number, item) if output else None)
        return self._start_call(number, item)

    def _start_call(self, number: int, item: object) -> Running:
        if self._is_async:
            return self.loop.create_task(self._await(number, item))
        return run_in_thread(self.loop, self._threads, partial(self._call, number, item))

    def _call(self, number: int, item: object) -> Outcome | Callable[[], Outcome]:
        try:
            value = self._function(item, *self._extra)
            value = list(value) if type(value) is GENERATOR else value
        except BaseException as thrown:
            return self._raise(number, item, thrown)
        return self._return(number, item, value)

    async def _await(self, number: int, item: object) -> Outcome | Callable[[], Outcome]:
        try:
            value = self._function(item, *self._extra)
            value = value if type(value) is ASYNC_GENERATOR else await value
            value = [one async for one in value] if type(value) is ASYNC_GENERATOR else value
        except BaseException as thrown:
            return self._raise(number, item, thrown)
        return self._return(number, item, value)

    def _return(self, number: int, item: object, value: object) -> Outcome | Callable[[], Outcome]:
        """`combine` and an iterator of pairs can need the event loop, so they must wait until it has stopped."""
        needs_loop = (self._pairs is not None and self._pairs.combines) or type(value) is ASYNC_GENERATOR
        return partial(self._encode, number, item, value) if needs_loop else self._encode(number, item, value)

    def _encode(self, number: int, item: object, value: object) -> Outcome:
        try:
            self._script.streams.check()
            with self._encoding:
                outcome = self._to_outcome(self._script.drain(value) if type(value) is ASYNC_GENERATOR else value)
        except BaseException as thrown:
            return self._raise(number, item, thrown.cause if isinstance(thrown, PairsError) else thrown)
        return self._record(number, outcome)

    def _record(self, number: int, outcome: Outcome) -> Outcome:
        return record(self._state, number, outcome)

    def _to_outcome(self, value: object) -> Outcome:
        if self._pairs is None:
            return to_checked_result(self._to_line(list(value) if type(value) is GENERATOR else value))
        self._pairs.add(value)
        return to_pairs(1, self._pairs.take())

    def _raise(self, number: int, item: object, thrown: BaseException) -> Outcome:
        with self._encoding:
            return self._record(number, to_thrown(number, thrown, item))

    def fail(self, number: int, failure: JsonObject) -> Outcome:
        with self._encoding:
            return record(self._state, number, to_failure(number, failure, text_of(self._started[number][0])))

    def forget(self, number: int) -> None:
        if number in self._started:
            self._started.pop(number)[1].close()


class BatchItems(ScriptItems):
    """Runs batches in place of items. The number of a batch is that of its first item."""

    def __init__(self, script: Script, state: State, head: MapHead, threads: int) -> None:
        super().__init__(script, state, threads, head['buckets'])
        self._source = ScriptBatches(script, head)
        self._batches: dict[int, Batch] = {}

    def add_page(self, count: int, block: bytes) -> None:
        self._source.add_page(count, block)

    def start(self, number: int) -> Running:
        batch = self._batches[number] = self._source.take(number)
        if not batch.given:
            return end_at_once(self.loop, self._record_all(batch.encode(None)))
        return self._start_call(number, batch.given)

    def _encode(self, number: int, item: object, value: object) -> Outcome:
        try:
            self._script.streams.check()
            with self._encoding:
                return self._record_all(self._batches[number].encode(value))
        except BaseException as thrown:
            return self._raise(number, item, thrown)

    def _raise(self, number: int, item: object, thrown: BaseException) -> Outcome:
        with self._encoding:
            return self.fail(number, describe_thrown(thrown))

    def fail(self, number: int, failure: JsonObject) -> Outcome:
        with self._encoding:
            # A batch that was given up can still end after it was reported.
            batch = self._batches.get(number)
            return self._record_all(batch.fail(failure)) if batch else Outcome(b'')

    def forget(self, number: int) -> None:
        del self._batches[number]

    def _record_all(self, outcomes: Outcomes) -> Outcome:
        for number, frame in outcomes.frames.items():
            self._state.records.add(number, frame)
        return Outcome(b''.join(outcomes.frames.values()), outcomes.failures)


class CommandItems:
    def __init__(self, channel: Channel, command: Command, head: MapHead) -> None:
        self.loop = get_command_loop()
        self._mapper, self._state = CommandMapper(channel, command, head), command.state
        assert 'overlap' in head
        self._threads = head['overlap']['runningMax']

    def add_page(self, count: int, block: bytes) -> None:
        self._mapper.items.add_page(count, block)

    def allow_cpu(self, items: int) -> None:
        """Each command has its own limit."""

    def start(self, number: int) -> Running | None:
        """Starts the process in this thread, because the process inherits the working directory of its item."""
        item = self._mapper.items.get(number)
        if isinstance(item, Refused):
            return end_at_once(self.loop, self.fail(number, item.failure))
        if self._mapper.is_skipped(number):
            return end_at_once(self.loop, record(self._state, number, SKIPPED))
        finish = self._mapper.start_item(number, item)
        return finish and run_in_thread(self.loop, self._threads, lambda: record(self._state, number, finish()))

    def fail(self, number: int, failure: JsonObject) -> Outcome:
        return record(self._state, number, self._mapper.describe(number, failure))

    def forget(self, number: int) -> None:
        self._mapper.items.done(number + 1)
