"""Collects the (key, value) pairs that `map` yields for `reduce`. Combines them if the script defines `combine`. Writes
them as lines of JSON, separately for each bucket (a group of keys that are reduced together)."""

from __future__ import annotations

from .channel import Closed
from .encode import encode, to_bytes
from .exact import encode_exact, is_plain
from .keys import bucket_of, canonical

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Sequence
    from typing import Any

    from .script import Script

PAIRS_MAX = 100_000
BYTES_MAX = 256 * 1024
KEYS_CACHED_MAX = 65_536


class PairsError(Exception):
    """`combine` failed, or returned a value that is not JSON."""

    def __init__(self, cause: BaseException) -> None:
        super().__init__()
        self.cause = cause


class Pairs:
    def __init__(self, script: Script, buckets: int) -> None:
        self.script = script
        self.buckets = buckets
        self.combines = script.has('combine')
        self._combine = script.caller('combine', 2) if self.combines else None
        self._heads: dict[str, tuple[int, str]] = {}
        self._groups: dict[object, tuple[object, list[object]]] = {}
        self._lines: dict[int, list[str]] = {}
        self._count = 0
        self._bytes = 0

    @property
    def full(self) -> bool:
        return self._count >= PAIRS_MAX or self._bytes >= BYTES_MAX

    def add(self, produced: Any) -> list[tuple[int, str]] | None:
        """Adds all pairs that `map` yielded for an item. If the script raises an exception before it has yielded all
        pairs of the item, adds none of them. Returns their buckets and lines, unless they wait for `combine`."""
        if produced is None:
            produced = ()
        if isinstance(produced, dict):
            produced = produced.items()
        try:
            pairs = self.script.drain(produced)
        except TypeError:
            if hasattr(produced, '__iter__') or hasattr(produced, '__aiter__'):
                raise
            raise TypeError(wrong(type(produced).__name__)) from None
        lines = self._group(pairs) if self.combines else self._write(pairs)
        self._count += len(pairs)
        return lines

    def _group(self, pairs: list[object]) -> None:
        keyed = [(self._group_key(key), key, value) for key, value in map(checked, pairs)]
        groups = self._groups
        for name, key, value in keyed:
            known = groups.get(name)
            if known is None:
                groups[name] = (key, [value])
            else:
                known[1].append(value)

    def _group_key(self, key: object) -> str | tuple[str]:
        """Returns the key of `_groups` for a key of the script. A string is used as it is. Any other key becomes a
        tuple with its canonical text, so that 1 and "1" differ."""
        return key if type(key) is str else (canonical(key),)

    def _write(self, pairs: list[object]) -> list[tuple[int, str]]:
        lines = [self._to_line(key, value) for key, value in map(checked, pairs)]
        for bucket, line in lines:
            self._lines.setdefault(bucket, []).append(line)
            self._bytes += len(line)
        return lines

    def _to_line(self, key: object, value: object) -> tuple[int, str]:
        bucket, start = self._head(key)
        if (type(key) is str or is_plain(key)) and is_plain(value):
            return bucket, start + encode(value) + ']'
        return bucket, encode_exact([key, value], 0)

    def _head(self, key: object) -> tuple[int, str]:
        """Returns the bucket of a key, and the beginning of the JSON line for its pairs. Both are cached, because keys
        repeat."""
        if type(key) is not str:
            return self._make_head(key)
        head = self._heads.get(key)
        if head is None:
            if len(self._heads) >= KEYS_CACHED_MAX:
                self._heads.clear()
            head = self._heads[key] = self._make_head(key)
        return head

    def _make_head(self, key: object) -> tuple[int, str]:
        text = canonical(key)
        return bucket_of(text, self.buckets), '[' + text + ','

    def take(self) -> list[tuple[int, bytes]]:
        """Returns [(bucket, lines)] with the pairs that were added since the last call. Raises PairsError."""
        if self._combine is not None:
            self._combine_groups(self._combine)
        taken = encode_buckets(self._lines)
        self._lines = {}
        self._count = self._bytes = 0
        return taken

    def _combine_groups(self, combine: Callable[..., object]) -> None:
        groups, self._groups = self._groups, {}
        try:
            for key, values in groups.values():
                bucket, line = self._to_line(key, combine(key, values))
                self._lines.setdefault(bucket, []).append(line)
        except Closed:
            raise
        except BaseException as thrown:
            # Catches BaseException, because `sys.exit` raises SystemExit, which is not derived from Exception.
            self._lines = {}
            raise PairsError(thrown) from None


def encode_buckets(buckets: dict[int, list[str]]) -> list[tuple[int, bytes]]:
    return [(bucket, to_bytes('\n'.join(lines)) + b'\n') for bucket, lines in sorted(buckets.items())]


def join_buckets(lines: list[tuple[int, str]]) -> list[tuple[int, bytes]]:
    """Converts the result of `Pairs.add` to the form of `Pairs.take`."""
    buckets: dict[int, list[str]] = {}
    for bucket, line in lines:
        buckets.setdefault(bucket, []).append(line)
    return encode_buckets(buckets)


def checked(pair: object) -> Sequence[object]:
    if isinstance(pair, (tuple, list)) and len(pair) == 2:
        return pair
    raise TypeError(wrong(type(pair).__name__))


def wrong(kind: str) -> str:
    return 'map must yield (key, value) pairs if the script defines reduce; received a %s' % kind
