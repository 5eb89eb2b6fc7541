"""Turns functions and arguments into the text of items, and outcomes into values and exceptions."""

from __future__ import annotations

import io
import pickle
import re
import sys
from collections.abc import Callable, Mapping
from types import CodeType, FunctionType
from typing import Any, Generic, NamedTuple, TypeVar

import cloudpickle

from . import job, wire
from .errors import CallTimeout, DasError, RemoteError, RemoteTraceback, WorkerCrashed, WorkspaceUnavailable, publish
from .models import Failure
from .objects import Objects
from .output import Cell, warn_again
from .tracebacks import add_source_lines

T = TypeVar('T')

ARGUMENTS_INLINE_MAX = 64 * 1024
# The URL of a request names the objects of its calls.
OBJECTS_MAX = 100
PLAIN_TYPES = frozenset({type(None), bool, int, float, str, bytes})


class Encoded(NamedTuple):
    """A value as text, with what a worker needs to load it."""

    text: str
    objects: tuple[str, ...] = ()
    # The code of the functions that are pickled by value. It can import modules of the project.
    code: tuple[CodeType, ...] = ()
    stored_bytes: int = 0


@publish
class Ref(Generic[T]):
    """A value that `Cluster.put` has stored. A call receives the value, wherever the `Ref` is in its arguments."""

    def __init__(self, encoded: Encoded) -> None:
        self._encoded = encoded

    def __repr__(self) -> str:
        return f'<Ref {self._encoded.text[1:13]}, {self._encoded.stored_bytes:,} bytes>'


class _Pickler(cloudpickle.CloudPickler):  # type: ignore[misc]
    """Pickles like cloudpickle, and records the objects and the code that the value needs."""

    objects: list[str]
    code: list[CodeType]

    def reducer_override(self, value: Any) -> Any:
        kind = type(value)
        if kind is Ref:
            self.objects += value._encoded.objects
            self.code += value._encoded.code
            return job.load_ref, (value._encoded.text,)
        numpy = sys.modules.get('numpy')
        if numpy and kind in (numpy.ndarray, numpy.memmap) and value.nbytes > ARGUMENTS_INLINE_MAX:
            # numpy offers its memory as a buffer only for plain, contiguous arrays.
            plain = numpy.asarray(value) if value.flags.forc else numpy.ascontiguousarray(value)
            return plain.__reduce_ex__(wire.PROTOCOL)
        reduced = super().reducer_override(value)
        if kind is FunctionType and reduced is not NotImplemented:
            self.code.append(value.__code__)
        return reduced


def encode(value: object, store: Objects, since: float, inline_max: int, *, is_lasting: bool = False) -> Encoded:
    """Pickles a value, and stores its large parts. Arrays are taken as they were at any time after `since`.

    A value that `is_lasting` can serve later sessions too, because its parts stay in memory.
    """
    objects: list[str] = []
    code: list[CodeType] = []
    sizes: list[int] = []

    def dumps(value: object, protocol: int, buffer_callback: Callable[[pickle.PickleBuffer], bool]) -> bytes:
        file = io.BytesIO()
        pickler = _Pickler(file, protocol, buffer_callback=buffer_callback)
        pickler.objects, pickler.code = objects, code
        pickler.dump(value)
        return file.getvalue()

    def store_part(data: bytes | pickle.PickleBuffer) -> str:
        objects.append(store.store(data, since, is_lasting))
        sizes.append(memoryview(data).nbytes)
        return objects[-1]

    return Encoded(wire.encode(value, dumps, store_part, inline_max), tuple(objects), tuple(code), sum(sizes))


def encode_call(
    function: Encoded, args: tuple[Any, ...], kwargs: Mapping[str, Any], store: Objects, since: float
) -> Encoded:
    """Returns the item of a call."""
    if not kwargs and PLAIN_TYPES.issuperset(map(type, args)):
        body = pickle.dumps((args, kwargs), wire.PROTOCOL)
        if len(body) <= ARGUMENTS_INLINE_MAX:
            return Encoded(f'{function.text} {wire.encode_inline(body)}', function.objects, function.code)
    text, objects, code, stored_bytes = encode((args, kwargs), store, since, ARGUMENTS_INLINE_MAX)
    if len({*function.objects, *objects}) > OBJECTS_MAX:
        raise ValueError(f'a call can use at most {OBJECTS_MAX} stored values; put a list instead of its elements')
    return Encoded(f'{function.text} {text}', function.objects + objects, function.code + code, stored_bytes)


def decode_outcome(text: str, store: Objects, cell: Cell = None) -> tuple[Any, BaseException | None]:
    """Returns the result and the exception of a call. A result that cannot be unpickled becomes an exception.

    Raises the warnings of the call again. In a notebook, they appear under `cell`.
    """
    if text[0] == wire.REPORT_MARK:
        return _decode_reported(text, store, cell)
    try:
        if text[0] != wire.ERROR_MARK:
            return wire.decode(text, store.load), None
        pickled, type_name, message, trace = wire.decode(text[1:], store.load)
    except BaseException as error:
        return None, error
    try:
        raised = pickled and wire.decode(pickled, store.load)
    except BaseException:
        raised = None
    trace = add_source_lines(trace)
    if not isinstance(raised, BaseException):
        raised = RemoteError(f'{type_name}: {message}', type_name=type_name, traceback=trace)
    BaseException.__setattr__(raised, '__cause__', RemoteTraceback(trace))
    return None, raised


def _decode_reported(text: str, store: Objects, cell: Cell) -> tuple[Any, BaseException | None]:
    _, report, outcome = text.split(wire.REPORT_MARK)
    value, error = decode_outcome(outcome, store)
    try:
        warned = wire.decode(report, store.load) if report else ()
        for pickled, base, message, file, line, times, module, imported in warned:
            # A module that this process has imported has warned here already.
            if imported not in sys.modules:
                warning = decode_outcome(pickled, store)[0] if pickled else None
                warn_again(warning if isinstance(warning, Warning) else base(message), file, line, module, times, cell)
    except Exception as raised:
        # The caller has added a filter with the action `error` after it made the call.
        return None, error or raised
    return value, error


def to_error(failure: Failure, kind: type[DasError] = WorkerCrashed, subject: str = '') -> DasError:
    """Returns the exception for a failure that the cluster reported."""
    if failure['code'] == 'WORKSPACE_UNAVAILABLE':
        hint = "Cluster(sandbox=True) uses the nodes' own Python and packages"
        return WorkspaceUnavailable(failure['message'], hint=hint, problem=failure)
    # The job of a session numbers its items across all calls, so the number would mislead.
    message = re.sub(r'^item \d+: ', '', failure['message']) if kind is WorkerCrashed else failure['message']
    if kind is WorkerCrashed and failure['code'] == 'ITEM_TIMEOUT':
        kind = CallTimeout
    error = kind(subject + message, problem=failure)
    if failure.get('traceback'):
        error.__cause__ = RemoteTraceback(failure['traceback'])
    return error
