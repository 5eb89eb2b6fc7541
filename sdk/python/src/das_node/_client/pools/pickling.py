"""Turns functions and arguments into the text of items."""

from __future__ import annotations

import io
import pickle
import reprlib
from binascii import a2b_base64
from collections.abc import Callable, Mapping
from types import FunctionType
from typing import Any, NamedTuple
from weakref import WeakKeyDictionary

from das_node._client.api.objects import Objects
from das_node._client.jobs.submission import list_texts
from das_node._transfer import wire
from das_node._transfer.contexts import read_context
from das_node._transfer.definitions import Encoded, Snapshot, Watched
from das_node._transfer.namespace import Key
from das_node._transfer.picklers import ARGUMENTS_INLINE_MAX, CallPickler, SharedPickler, VariablePickler
from das_node._transfer.reducers import adopt_registered_modules
from das_node._transfer.reports import describe_filters
from das_node._transfer.settings import read_settings
from das_node._transfer.shared_arrays import Shared
from das_node._transfer.stamps import is_same, is_stateless
from das_node._transfer.streams import open_stream
from das_node.errors import DasError

# The URL of a request names the objects of its calls.
OBJECTS_MAX = 100
PLAIN_TYPES = frozenset({type(None), bool, int, float, str, bytes})
# Every item contains its function and its manifests, or their digests.
FUNCTION_INLINE_MAX = 1024
MAP_FUNCTION_INLINE_MAX = 64
REMEMBERED_MAX = 32
# The cluster copies the text of an item many times. Below this length, a record in shared memory costs more.
SHARED_PICKLE_CHARS_MIN = 4 * 1024


class Remembered(NamedTuple):
    """The text of a function, with the state from which it was made."""

    encoded: Encoded
    watched: Watched
    stamp: list[Any]
    settings: object


_remembered: WeakKeyDictionary[Objects, dict[int, Remembered]] = WeakKeyDictionary()
_spare_snapshots: WeakKeyDictionary[Objects, dict[str, Snapshot]] = WeakKeyDictionary()


def encode(
    value: object,
    store: Objects,
    since: float,
    inline_max: int,
    *,
    snapshot: Snapshot | None = None,
    kind: type[CallPickler] = CallPickler,
    may_share: bool = False,
) -> Encoded:
    """Pickles a value, and stores its large parts. Arrays are taken as they were at any time after `since`."""
    variables = snapshot or _take_snapshot(store, since, FUNCTION_INLINE_MAX)
    picklers: list[CallPickler] = []
    objects: list[str] = []
    sizes: list[int] = []

    def dumps(value: object, protocol: int, buffer_callback: Callable[[pickle.PickleBuffer], bool]) -> bytes:
        file = io.BytesIO()
        picklers.append(kind(file, buffer_callback, variables, store.is_workspace_job))
        picklers[0].dump(value)
        return file.getvalue()

    def store_part(data: bytes | pickle.PickleBuffer) -> str:
        objects.append((may_share and store.share(data, since)) or store.store(data, since))
        sizes.append(memoryview(data).nbytes)
        return objects[-1]

    text, pickler = wire.encode(value, dumps, store_part, inline_max), picklers.pop()
    return Encoded(text, (*objects, *pickler.objects), tuple(pickler.code), sum(sizes), tuple(pickler.needs))


def _take_snapshot(store: Objects, since: float, manifest_inline_max: int, old: Snapshot | None = None) -> Snapshot:
    def encode_part(value: object, snapshot: Snapshot, key: Key | None) -> Encoded:
        inline_max = ARGUMENTS_INLINE_MAX if key else manifest_inline_max
        return encode(value, store, since, inline_max, snapshot=snapshot, kind=VariablePickler)

    adopt_registered_modules()
    return old if old and old.reopen(encode_part) else Snapshot(encode_part)


def _encode_part(
    part: str, value: object, store: Objects, since: float, inline_max: int, may_share: bool = False
) -> tuple[Encoded, Watched]:
    """Pickles the function or the arguments of a `submit`. Reuses the variables of the last one if none has changed."""
    spare = _spare_snapshots.setdefault(store, {})
    snapshot = _take_snapshot(store, since, FUNCTION_INLINE_MAX, spare.pop(part, None))
    encoded = encode(value, store, since, inline_max, snapshot=snapshot, may_share=may_share)
    watched = Watched(*map(list, snapshot.watched))
    if snapshot.seal():
        spare[part] = snapshot
    return encoded, watched


def encode_function(function: object, store: Objects, since: float) -> Encoded:
    """Returns the function of one call. It is pickled again only if it, or a variable that it uses, may have changed."""
    remembered, settings = _remembered.setdefault(store, {}), (read_settings(), describe_filters())
    context = read_context()
    parts = [function, *(part for one in context for part in (one.route, one.value))]
    known, stream = remembered.get(id(function)), open_stream()
    if known and known.settings == settings and is_same(known.stamp, known.watched.take_stamp(*parts)):
        return known.encoded._replace(stream=stream)
    value = (function, is_stateless(function), *settings, context)
    encoded, watched = _encode_part('function', value, store, since, 2 * FUNCTION_INLINE_MAX)
    if stamp := watched.take_stamp(*parts):
        if len(remembered) >= REMEMBERED_MAX:
            remembered.clear()
        remembered[id(function)] = Remembered(encoded, watched, stamp, settings)
    return encoded._replace(stream=stream)


def encode_map_function(function: object, store: Objects, since: float) -> Encoded:
    """Returns the function of a `map`. Its items get the global variables from the same moment."""
    snapshot, stream = _take_snapshot(store, since, MAP_FUNCTION_INLINE_MAX), open_stream()
    # As in a loop, the calls of one map share a closure. `since` shows a worker that the next map has a new one.
    sharing = is_stateless(function) or (type(function) is FunctionType and since)
    value = (function, sharing, read_settings(), describe_filters(), read_context())
    encoded = encode(value, store, since, MAP_FUNCTION_INLINE_MAX, snapshot=snapshot, kind=SharedPickler)
    return encoded._replace(snapshot=snapshot, stream=stream)


def encode_call(
    function: Encoded,
    args: tuple[Any, ...],
    kwargs: Mapping[str, Any],
    store: Objects,
    since: float,
    may_share: bool = False,
    index: int = 0,
) -> Encoded:
    """Returns the item of the call at `index` of its map. With `may_share`, it can refer to the memory of this process."""
    texts = list_texts((*args, *kwargs.values()))
    if not kwargs and PLAIN_TYPES.issuperset(map(type, args)):
        body = pickle.dumps((args, kwargs), wire.PROTOCOL)
        if len(body) <= ARGUMENTS_INLINE_MAX:
            return Encoded(
                format_item(function, wire.encode_inline(body), index), function.objects, function.code, texts=texts
            )
    value = (args, kwargs)
    if function.snapshot:
        encoded = encode(value, store, since, ARGUMENTS_INLINE_MAX, snapshot=function.snapshot, may_share=may_share)
    else:
        encoded, _ = _encode_part('arguments', value, store, since, ARGUMENTS_INLINE_MAX, may_share)
    text, objects, code, stored_bytes, *_ = _share_pickle(encoded, store)
    if len({*function.objects, *objects}) > OBJECTS_MAX:
        raise ValueError(f'a call can use at most {OBJECTS_MAX} stored values; put a list instead of its elements')
    return Encoded(
        format_item(function, text, index), function.objects + objects, function.code + code, stored_bytes, texts=texts
    )


def format_item(function: Encoded, arguments: str, index: int) -> str:
    return f'{function.text} {arguments} {function.stream} {index}'


def _share_pickle(arguments: Encoded, store: Objects) -> Encoded:
    """Moves a long pickle to shared memory if the call needs that memory anyway. It can contain the index of a table."""
    body, _, places = arguments.text.partition(',')
    arrays = store.shared
    if arrays is None or len(body) < SHARED_PICKLE_CHARS_MIN or wire.SHARED_MARK not in places:
        return arguments
    data = memoryview(a2b_base64(body))
    if (name := arrays.copy_to_arena(data)) is None:
        return arguments
    stored_bytes = arguments.stored_bytes + len(data)
    return arguments._replace(text=f'@{name},{places}', objects=(*arguments.objects, name), stored_bytes=stored_bytes)


def inline_pickle(item: Encoded) -> Encoded:
    """Returns an item whose pickle is in its text again, and not in the memory of this process."""
    name = item.objects[-1] if item.objects else None
    if not isinstance(name, Shared) or f'@{name}' not in item.text:
        return item
    text = item.text.replace(f'@{name}', wire.encode_inline(bytes(name.read())))
    return item._replace(text=text, objects=item.objects[:-1])


def store_shared(item: Encoded, store: Objects) -> Encoded:
    """Returns an item whose arrays are in the cluster, and not in the memory of this process."""
    text, objects = item.text, list(item.objects)
    for position, name in enumerate(objects):
        if isinstance(name, Shared):
            objects[position] = name.digest = name.digest or store.store(pickle.PickleBuffer(name.read()), 0)
            text = text.replace(name, objects[position])
    return item._replace(text=text, objects=tuple(objects))


def name_unsent(error: BaseException, subject: str, args: tuple[Any, ...]) -> BaseException:
    """Returns an error of pickling with its type and its text. Its cause names the call."""
    if not isinstance(error, DasError):
        cause = pickle.PicklingError(f'{subject} cannot be sent: {", ".join(map(reprlib.repr, args))}')
        cause.__cause__ = error.__cause__
        BaseException.__setattr__(error, '__cause__', cause)
    return error
