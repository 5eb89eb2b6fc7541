"""The script of a session. It runs in the workers: it decodes a call, runs it, and encodes the outcome."""

from __future__ import annotations

import errno
import os
import pickle
import reprlib
import sys
import threading
import traceback
from collections.abc import Callable, Mapping, Sequence
from contextlib import AbstractContextManager, nullcontext, suppress
from functools import cache, partial
from time import monotonic
from typing import Any

from das_node import worker
from das_node._transfer import namespace, wire
from das_node._transfer.arena import append_record
from das_node._transfer.contexts import enter_context, leave_context
from das_node._transfer.handles import take_key
from das_node._transfer.log_files import append_to_log_files
from das_node._transfer.lost_state import watch
from das_node._transfer.namespace import create_main, keep, kept, map_object
from das_node._transfer.preparation import apply_preparation
from das_node._transfer.reports import pending, run_filtered, start_reporting, take_report
from das_node._transfer.secrets import mask_dumps, reveal, select_secrets
from das_node._transfer.settings import apply_settings
from das_node._transfer.shared_arrays import NotShared, load_shared
from das_node._transfer.shared_memory import open_file
from das_node._transfer.streams import find_streams, parse_stream
from das_node.errors import DasError, WorkerCrashed
from das_node.retrying import Retry

from .hints import add_name_hint, explain
from .retries import count_pauses, has_retry
from .work_folder import enter_read_only_folder

RESULT_INLINE_MAX = 1024 * 1024
# A chunk should take the first time, and ends after the second (s), or when its outcomes have this length.
CHUNK_TIME = 0.01
CHUNK_TIME_MAX = 0.05
CHUNK_CHARS = 256 * 1024
PLAIN_TYPES = frozenset({type(None), bool, int, float})
NO_GUARD = nullcontext()
SHARED_GLOBALS = 'with items_per_slot, this call has run, but may have seen the global variables of a later one'

# With `items_per_slot`, calls run in threads. All of them must wait for the one run of the initializer.
_preparing = threading.Lock()
CALL_CHARS_MAX = 300
# joblib's own backend makes larger arrays read-only too.
READ_ONLY_BYTES = 1_000_000
# The values of `env=`. A call can change its variables later, but the client has only these.
_secrets: dict[str, str] = {}
_streams = find_streams()
# The number of the `submit` or the map, and the digests of the caller's seeds.
Stream = tuple[int, dict[str, str]]


def run_item(item: str, guard: AbstractContextManager[None] = NO_GUARD) -> str:
    """Returns the outcome of an item, together with the node that has run it."""
    if item[-1] != wire.REPEAT_MARK:
        return f'{run_call(item, guard)} {worker.node}'
    worker._resent_items.append(item)
    try:
        return run_item(item[:-1], guard)
    finally:
        worker._resent_items.remove(item)


def run_call(item: str, guard: AbstractContextManager[None] = NO_GUARD) -> str:
    """Returns the outcome of a call or a chunk. An exception is an outcome too, unless the call has a retry left."""
    function_text, arguments, name, index = item.split(' ')
    stream = parse_stream(name)
    if arguments[0] == wire.CHUNK_MARK:
        rows, pause = wire.decode(arguments[1:], map_object)
        if pause and count_pauses() == 0:
            raise Retry(pause[0], after=pause[1], pause=True)
        return _run_chunk(function_text, rows, guard, stream, int(index))
    outcome = _run(function_text, arguments, guard, stream, int(index))
    return outcome if isinstance(outcome, str) else wire.encode_inline(pickle.dumps(outcome, wire.PROTOCOL))


def _run_chunk(
    function_text: str, rows: list[tuple[Any, ...]], guard: AbstractContextManager[None], stream: Stream, first: int
) -> str:
    """Runs at least one call. The client sends the rest again.

    Each outcome is recorded before the next call starts. So after a crash, the client knows which calls have run.
    A pause repeats the whole item, so only the first call may raise it. The client sends a later call again together
    with its pause, which the new item raises first.
    """
    record = getattr(sys.modules.get('das'), '_record_piece', None) or (lambda _: True)
    is_recorded = record(b'')
    outcomes: list[object] = []
    began, chars, must_end, pause = monotonic(), 0, False, None
    for index, args in enumerate(rows, first):
        try:
            outcomes.append(outcome := _run(function_text, args, guard, stream, index))
        except Retry as error:
            if not outcomes:
                raise
            pause = (str(error), error.after and float(error.after))
            break
        if type(outcome) is str:
            chars += len(outcome)
            # The caller must see the output of a call soon, and only once if a later call ends the process.
            must_end = chars > CHUNK_CHARS or outcome[0] == wire.REPORT_MARK
            # A result in shared memory is large, although its text is short.
            must_end |= wire.SHARED_MARK in outcome
        if must_end or len(outcomes) == len(rows) or monotonic() - began > CHUNK_TIME_MAX:
            break
        if not (is_recorded and record(pickle.dumps(outcome, wire.PROTOCOL))):
            break
    size = len(outcomes) if must_end else int(len(outcomes) * CHUNK_TIME / (monotonic() - began + 1e-9))
    return wire.CHUNK_MARK + wire.encode_inline(pickle.dumps((max(size, 1), outcomes, pause), wire.PROTOCOL))


def _run(
    function_text: str,
    arguments: str | tuple[Any, ...],
    guard: AbstractContextManager[None],
    stream: Stream,
    index: int,
) -> object:
    """Returns the text of an outcome, or the result itself if it is a small number or None."""
    function = args = kwargs = None
    try:
        with guard:
            function = load_function(function_text)
            args, kwargs = load_arguments(function, arguments) if isinstance(arguments, str) else (arguments, {})
        result = call_function(function, args, kwargs, guard, stream, index)
        if type(result) in PLAIN_TYPES and result.__sizeof__() < 64 and not pending:
            return result
        outcome = encode_returned(result)
    except NotShared:
        return wire.SHARED_MARK
    except BaseException as error:
        if has_retry(error):
            raise
        outcome = wire.ERROR_MARK + encode_masked(describe(error, function, args, kwargs))
    finally:
        leave_context()
    return add_report(outcome)


def call_function(
    function: Any, args: Any, kwargs: Any, guard: AbstractContextManager[None], stream: Stream, index: int
) -> Any:
    """Returns the result of a call, and raises its exception."""
    changes = namespace.changes
    stamps = watch.take_stamps() if watch.pool else None
    if _streams:
        _streams.enter_call(stream, index)
    try:
        with guard:
            result = function(*args, **kwargs)
    finally:
        if stamps is not None:
            watch.check(stamps)
    if _streams and _streams.is_shared:
        _streams.check(is_call=True)
    if changes != namespace.changes:
        raise DasError(SHARED_GLOBALS, hint='pass the values that change as arguments')
    return result


def encode_returned(result: object) -> str:
    return _share_result(result) if _has_inbox() else encode_result(result)


def add_report(outcome: str) -> str:
    """Adds the warnings and the log records that wait for the caller."""
    return take_report(encode_error, encode_masked) + outcome if pending else outcome


def load_arguments(function: object, text: str) -> Any:
    if ',' in text and getattr(_unwrap(function), 'has_read_only_arrays', False):
        return wire.decode(text, _map_read_only)
    return wire.decode(text, _map_argument)


def _map_read_only(name: str) -> object:
    view = memoryview(_map_argument(name))  # type: ignore[arg-type]
    return view.toreadonly() if view.nbytes > READ_ONLY_BYTES else view


def _unwrap(function: object) -> object:
    while isinstance(function, partial):
        function = function.args[1] if function.func is run_filtered else function.func
    return function


def _map_argument(name: str) -> object:
    return load_shared(name) if name[0] == wire.SHARED_MARK else map_object(name)


def load_function(text: str) -> Any:
    """Returns the function of a call, and sets its context variables until `leave_context`.

    The function is loaded again if an earlier call could have changed it.
    """
    loaded = kept.get(text)
    if loaded is None:
        with _preparing:
            error = prepare_process()
        if error:
            raise error.with_traceback(None)
        function, is_shared, settings, filters, context = wire.decode(text, map_object)
        loaded = (partial(run_filtered, filters, function) if filters else function, settings, context)
        if is_shared:
            keep(text, loaded)
    apply_settings(loaded[1])
    enter_context(loaded[2])
    return loaded[0]


@cache
def prepare_process() -> Exception | None:
    """Prepares the imports and runs the initializer, once. Returns the error for all calls of this process, if there is one."""
    create_main()
    take_key()
    if worker.is_worker():
        enter_read_only_folder()
        _secrets.update(select_secrets(os.environ))
        start_reporting()
        watch.begin(worker.params.get('pool'))
        preparation, log_files = wire.decode(worker.params['preparation'], map_object)
        apply_preparation(preparation, worker.node)
        if log_files:
            append_to_log_files(log_files)
    try:
        if 'initializer' in worker.params:
            _streams.load(_initialize) if _streams else _initialize()
    except BaseException as error:
        crash = WorkerCrashed(f'the initializer failed on {worker.node}: {error!r}')
        crash.__cause__ = error
        return crash
    return None


def _initialize() -> None:
    namespace.has_initializer = True
    (initializer, args), settings = wire.decode(worker.params['initializer'], map_object)
    apply_settings(settings)
    initializer(*args)


def store_object(data: bytes | pickle.PickleBuffer) -> str:
    return worker.put(data if isinstance(data, bytes) else data.raw())


def encode_result(
    value: object,
    store: Callable[[Any], str] = store_object,
    inline_max: int = RESULT_INLINE_MAX,
    secrets: Mapping[str, str] | None = None,
) -> str:
    try:
        return wire.encode(value, mask_dumps(pickle.dumps, secrets), store, inline_max)
    except (pickle.PicklingError, AttributeError, TypeError):
        from das_node._transfer.reducers import dump_result

    return wire.encode(value, mask_dumps(dump_result, secrets), store, inline_max)


def encode_masked(value: object) -> str:
    """Returns the text of an exception or a report, which can quote a secret by accident."""
    return encode_result(value, secrets=_secrets)


def _has_inbox() -> bool:
    """Returns whether this process can write to the shared memory of its client."""
    try:
        return _probe_inbox()
    except OSError:
        return False


@cache
def _probe_inbox() -> bool:
    """Raises `OSError` if descriptors or memory are short, so that the cache keeps only an answer that lasts."""
    try:
        with open_file(worker.params['inbox'], os.O_WRONLY):
            return True
    except KeyError:
        return False
    except OSError as error:
        if error.errno in (errno.EMFILE, errno.ENFILE, errno.ENOMEM):
            raise
        return False


class _InboxFull(Exception):
    """The shared memory of the client has accepted no part of a result."""


def _share_result(value: object) -> str:
    """Returns the text of a result whose large parts are in the shared memory of the client, as far as it has room."""
    references: list[str] = []

    def share(data: bytes | pickle.PickleBuffer) -> str:
        if reference := append_record(worker.params['inbox'], data if isinstance(data, bytes) else data.raw()):
            references.append(reference)
            return wire.SHARED_MARK + reference
        if not references:
            raise _InboxFull
        # The client frees only the records that this text names, so it is too late to begin again.
        return store_object(data)

    with suppress(_InboxFull):
        return encode_result(value, share, wire.BUFFER_BYTES_MIN)
    return encode_result(value)


def describe(error: BaseException, function: object, args: Any, kwargs: Any) -> tuple[str | None, str, str, str]:
    """Returns an exception as a value, if it survives pickling, and as text. A call that was not loaded has no `args`."""
    add_name_hint(error)
    frames = error.__traceback__ and error.__traceback__.tb_next
    call = 'The call' if args is None else format_call(function, args, kwargs)
    trace = f'{call} failed on {worker.node}.\n' + ''.join(traceback.format_exception(type(error), error, frames))
    try:
        message = str(error)
    except Exception:
        message = '<str() failed>'
    return encode_error(error, message), type(error).__qualname__, message, trace + explain(error, message)


def encode_error(error: BaseException, message: str) -> str | None:
    """Returns the text of an exception, or None if it does not survive pickling."""
    with suppress(BaseException), reveal(_secrets):
        pickled = encode_masked(error)
        wire.decode(pickled, map_object)
        return pickled
    with suppress(BaseException), reveal(_secrets):
        pickled = encode_masked(WithoutInit(error))
        if str(wire.decode(pickled, map_object)) == message:
            return pickled
    return None


class WithoutInit:
    """Unpickles as a copy of an exception. pickle itself passes `args` to `__init__`, which often has other parameters."""

    def __init__(self, error: BaseException) -> None:
        self._error = error

    def __reduce__(self) -> tuple[Any, ...]:
        return create_error, (type(self._error), self._error.args), vars(self._error)


def create_error(kind: type[BaseException], args: tuple[Any, ...]) -> BaseException:
    return kind.__new__(kind, *args)


def format_call(function: object, args: Sequence[object], kwargs: Mapping[str, object]) -> str:
    """Returns a short text such as `fit('a.csv', depth=3)`."""
    function = _unwrap(function)
    try:
        short = reprlib.Repr()
        short.maxstring = short.maxother = CALL_CHARS_MAX // 3
        texts = [*map(short.repr, args[:20]), *(f'{name}={short.repr(value)}' for name, value in kwargs.items())]
        name, arguments = getattr(function, '__name__', type(function).__name__), ' '.join(', '.join(texts).split('\n'))
    except BaseException:
        name, arguments = type(function).__name__, '...'
    return f'{name}({arguments[:CALL_CHARS_MAX]}{"..." * (len(arguments) > CALL_CHARS_MAX)})'
