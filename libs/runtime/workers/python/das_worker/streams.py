"""Gives each item its own stream of random numbers. Otherwise every worker would replay the stream of a seed.

A stream derives from the state of the generator after the load, and from the item. So it is the same in each worker and
in each try. Generators that an item creates or seeds itself stay as they are.
"""

from __future__ import annotations

import gc
import os
import sys
import threading
from hashlib import blake2b

from .encode import describe_value
from .generators import SequenceSource, Source, find_global, list_variables, to_source
from .retrying import Fail
from .seed_watch import SeedWatch

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Mapping, Sequence
    from typing import Any

# Each item pays for each generator.
SOURCES_MAX = 1_000
TOO_MANY = (
    'the code keeps more than %d random generators, and each item would need its own stream of each. Keep their seeds '
    'instead, and create the generator in the item, as in numpy.random.default_rng(seeds[item])' % SOURCES_MAX
)
SHARED = (
    'items that run at once have drawn from one seeded random generator, so their numbers depend on their timing. Remove '
    'the seed, or create a generator in each item, as in random.Random(item)'
)


class Streams:
    """`positions[0]` is the number of the running item."""

    def __init__(self, positions: Sequence[int]) -> None:
        self.sources: list[Source] = []
        # The running item, or the key of `reduce`.
        self.item: object = None
        self._positions = positions
        self._kind = 'load'
        # The running call of the Python client: the number of its `submit` or map, the caller's seeds, and its index.
        self._call: tuple[tuple[int, Mapping[str, str]], int] | None = None
        # Whether items overlap.
        self.is_shared = False
        self._lock = threading.RLock()
        self._watch = SeedWatch(self.load)

    def load(self, run: Callable[[], Any]) -> Any:
        """Runs code that each worker runs once, such as an import. It sees the generators as earlier loads left them."""
        if self._watch.is_open:
            return run()
        running = [] if self.is_shared else [(source, source.read()) for source in self.sources]
        for source, _ in running:
            source.write(source.state)
        names = set(sys.modules) if self.is_shared else None
        self._watch.open()
        try:
            return run()
        finally:
            changed, created = self._watch.close()
            self._end_load(changed, created if names is None else select_globals(created, names), running)

    def _end_load(self, changed: list[Source], created: list[Any], running: list[tuple[Source, Any]]) -> None:
        # While items overlap, one of them can have changed a global generator.
        found = [*(one for one in changed if one.is_seeded() or not self.is_shared), *map(to_source, created)]
        added = self._add(found, lambda source: source.fix())
        for source, state in running:
            if source not in added:
                source.write(state)
        if self._kind not in ('load', 'split', 'main'):
            added += self._add_seeded()
            if not self.is_shared:
                self._reseed(added)

    def _add(self, found: list[Source], prepare: Callable[[Source], None]) -> list[Source]:
        """Replaces the known sources of the same generators, and forgets the generators that no code refers to."""
        with self._lock:
            inner = {id(getattr(source.generator, '_bit_generator', None)) for source in found}
            added = {id(source.generator): source for source in found if id(source.generator) not in inner}
            for source in added.values():
                prepare(source)
                if self.is_shared:
                    share(source)
            replaced = inner | added.keys()
            kept = [one for one in self.sources if id(one.generator) not in replaced and is_used(one)]
            self.sources[:] = [*kept, *added.values()]
            return list(added.values())

    def adopt(self, generator: object, origin: int, label: str) -> None:
        """Adds a generator that the Python client has sent for many calls."""

        def prepare(source: Source) -> None:
            source.fix(label.encode())
            source.origin = origin

        self._add([to_source(generator)], prepare)

    @staticmethod
    def branch(generator: object, number: int) -> None:
        """Gives a stream to the copy of a generator that the Python client has already sent to other calls."""
        source = to_source(generator)
        source.reseed(blake2b(b'%s%d' % (source.digest(), number), digest_size=32).digest())

    def begin(self, kind: str, is_shared: bool) -> None:
        """`split` and `main` run once, so they continue the numbers of the load, as in a plain program."""
        self._kind, self.is_shared, self.item = kind, is_shared, None
        self.sources[:] = filter(is_used, self.sources)
        for source in self.sources:
            source.expected = None
            if self.is_shared:
                share(source)
            elif self._kind in ('split', 'main'):
                source.write(source.state)

    def enter(self) -> None:
        """Must be called before each item, each key of `reduce`, and `gather`."""
        if self.sources and self._call is None:
            self._check_count()
            self._reseed(self.sources)

    def enter_call(self, stream: tuple[int, Mapping[str, str]], index: int) -> None:
        """Like `enter`, for the Python client. `stream` has the digests of the caller's global generators by module."""
        self._call = stream, index
        if stream[1]:
            self._add_seeded()
        if self.sources and not self.is_shared:
            self._check_count()
            self._reseed(self.sources)

    def _add_seeded(self) -> list[Source]:
        """Adds the global generators that the caller has seeded, as far as their modules are imported."""
        seeds = self._call[0][1] if self._call else {}
        missing = seeds.keys() - {source.name for source in self.sources}
        found = [source for name in missing if (source := find_global(name))]
        # The caller cannot tell a seed of `random` from a draw.
        added = self._add(found, lambda _: None) if found else []
        for source in added:
            if self.is_shared and source.name != 'random' and not seeds[source.name].startswith('?'):
                source.expected = source.digest()
        return added

    def _check_count(self) -> None:
        if is_too_many(self.sources):
            gc.collect()
            self.sources[:] = filter(is_used, self.sources)
        if is_too_many(self.sources):
            raise Fail(TOO_MANY)

    def _reseed(self, sources: list[Source]) -> None:
        if not sources:
            return
        position = self._positions[0] if self._kind == 'map' else 0
        text = '' if self._call else '%s %d %s' % (self._kind, position, describe_value(self.item))
        name = blake2b(text.encode(errors='surrogatepass')).digest() if text else b''
        for source in sources:
            if key := name or self._name_call(source):
                source.reseed(blake2b(source.base + key, digest_size=32).digest())

    def _name_call(self, source: Source) -> bytes:
        """A digest with `?` may come from a generator without a seed, so it must not spoil a seed of the worker."""
        assert self._call
        (serial, seeds), index = self._call
        seed = seeds.get(source.name)
        if seed and not (source.base and seed[0] == '?'):
            return b'%s %d' % (seed.encode(), index)
        return b'%d %d' % (serial - source.origin, index) if source.base else b''

    def check(self, is_call: bool = False) -> None:
        """Must be called after an item that overlaps with others. Raises Fail if they have used a seeded generator."""
        if self.is_shared and is_call == (self._call is not None):
            if any(one.expected != one.digest() for one in self.sources if one.expected):
                raise Fail(SHARED)


def share(source: Source) -> None:
    """Items that overlap cannot have their own streams. A generator without a certain seed only must not repeat others."""
    if source.base and source.is_seeded():
        source.expected = source.digest()
    elif source.base:
        source.reseed(os.urandom(32))
        source.base = b''


def is_too_many(sources: list[Source]) -> bool:
    """Each generator of the Python client can bring its sequence of seeds, so these count apart."""
    if len(sources) <= SOURCES_MAX:
        return False
    sequences = sum(isinstance(one, SequenceSource) for one in sources)
    return max(sequences, len(sources) - sequences) > SOURCES_MAX


def is_used(source: Source) -> bool:
    return sys.getrefcount(source.generator) > 2


def select_globals(generators: list[Any], old_modules: set[str]) -> list[Any]:
    """Returns the generators in the variables of new modules. Others can belong to an item in another thread."""
    if not generators:
        return []
    named = {
        id(value.bit_generator if type(value).__name__ == 'Generator' and hasattr(value, 'bit_generator') else value)
        for value in list_variables(set(sys.modules) - old_modules)
    }
    return [one for one in generators if id(one) in named]
