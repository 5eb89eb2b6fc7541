"""The random generators of the standard library, of numpy and of PyTorch, behind one interface."""

from __future__ import annotations

import gc
import hashlib
import json
import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable
    from typing import Any

# The modules whose functions share one generator, and the way from the module to that generator.
GLOBAL_GENERATORS: dict[str, Callable[[Any], Any]] = {
    'random': lambda module: module._inst,
    'numpy.random': lambda module: module.mtrand._rand,
    'torch': lambda module: module.default_generator,
}
NUMPY_CLASSES = ('RandomState', 'BitGenerator', 'SeedSequence')
# A seed from the operating system is larger, apart from one in millions.
NUMPY_SEED_MAX = 1 << 96
TORCH_SEED_MAX = 1 << 32


class Source:
    """A generator, with the state from which the streams of all items derive."""

    def __init__(self, generator: Any, name: str = '') -> None:
        self.generator = generator
        # The module of a global generator.
        self.name = name
        # The state after the load, and its digest. The digest is empty if the load has not used the generator.
        self.state = self.read()
        self.base = b''
        # The digest that the generator must keep while items overlap.
        self.expected: bytes | None = None
        # For a generator of the Python client: the number of the call or map that has first sent it.
        self.origin = 0

    def fix(self, label: bytes = b'') -> None:
        """Makes the current state the origin of all streams."""
        self.state = self.read()
        self.base = self.digest() + label

    def digest(self) -> bytes:
        return hashlib.blake2b(json.dumps(self.read(), default=lambda array: array.tolist()).encode()).digest()

    def is_seeded(self) -> bool:
        """Returns whether the program has certainly chosen the state."""
        return getattr(self.generator, '_das_is_seeded', False) or not self.name

    def read(self) -> Any:
        return self.generator.getstate()

    def write(self, state: Any) -> None:
        self.generator.setstate(state)

    def reseed(self, key: bytes) -> None:
        self.generator.seed(int.from_bytes(key, 'little'))


class BitSource(Source):
    """The bit generator inside a `numpy.random.Generator`."""

    def is_seeded(self) -> bool:
        return has_chosen_seed(self.generator)

    def read(self) -> Any:
        return self.generator.state

    def write(self, state: Any) -> None:
        self.generator.state = state

    def reseed(self, key: bytes) -> None:
        # A new state alone would leave the children of `spawn` equal in all workers.
        self.generator.__init__(int.from_bytes(key[:16], 'little'))


class LegacySource(Source):
    """A `numpy.random.RandomState`."""

    def is_seeded(self) -> bool:
        return has_chosen_seed(self.generator._bit_generator)

    def read(self) -> Any:
        return self.generator.get_state(legacy=False)

    def write(self, state: Any) -> None:
        self.generator.set_state(state)

    def reseed(self, key: bytes) -> None:
        bits = self.generator._bit_generator
        if type(bits).__name__ == 'MT19937':
            return self.generator.seed(sys.modules['numpy'].frombuffer(key, '<u4'))
        BitSource(bits).reseed(key)
        self.write({**bits.state, 'has_gauss': 0, 'gauss': 0.0})


class SequenceSource(Source):
    """A `numpy.random.SeedSequence`. Each item gets its own children from `spawn`, but the seed itself stays."""

    def is_seeded(self) -> bool:
        return is_chosen(self.generator.entropy)

    def read(self) -> Any:
        return self.generator.spawn_key, self.generator.n_children_spawned, self.generator.pool

    def write(self, state: Any) -> None:
        sequence, (key, children, pool) = self.generator, state
        sequence.__init__(sequence.entropy, spawn_key=key, pool_size=len(pool), n_children_spawned=children)
        sequence.pool[:] = pool

    def reseed(self, key: bytes) -> None:
        self.write(((*self.state[0], int.from_bytes(key[:16], 'little')), 0, self.state[2]))


class TorchSource(Source):
    def is_seeded(self) -> bool:
        return self.generator.initial_seed() < TORCH_SEED_MAX

    def read(self) -> Any:
        return self.generator.get_state()

    def write(self, state: Any) -> None:
        self.generator.set_state(state)

    def reseed(self, key: bytes) -> None:
        seed = int.from_bytes(key[:8], 'little')
        self.generator.manual_seed(seed)
        if self.name and sys.modules['torch'].version.cuda:
            sys.modules['torch'].cuda.manual_seed_all(seed)


def has_chosen_seed(bits: Any) -> bool:
    return is_chosen(getattr(bits._seed_seq, 'entropy', None))


def is_chosen(entropy: object) -> bool:
    return not isinstance(entropy, int) or entropy < NUMPY_SEED_MAX


def to_source(generator: Any, name: str = '') -> Source:
    if hasattr(generator, 'manual_seed'):
        return TorchSource(generator, name)
    if hasattr(generator, 'spawn_key'):
        return SequenceSource(generator, name)
    if hasattr(generator, 'getstate'):
        return Source(generator, name)
    if hasattr(generator, 'set_state'):
        return LegacySource(generator, name)
    return BitSource(getattr(generator, 'bit_generator', generator))


def find_global(name: str) -> Source | None:
    """Returns the generator of a module, if that is imported."""
    try:
        return to_source(GLOBAL_GENERATORS[name](sys.modules[name]), name)
    except (KeyError, AttributeError):
        return None


def has_generator_classes() -> bool:
    return 'numpy.random' in sys.modules or 'torch' in sys.modules


def find_generators() -> list[Any]:
    """Returns the generators of numpy and PyTorch among the objects that the garbage collector has not frozen."""
    numpy, torch = sys.modules.get('numpy.random'), sys.modules.get('torch')
    kinds = tuple(getattr(numpy, name) for name in NUMPY_CLASSES if hasattr(numpy, name))
    objects = gc.get_objects()
    if hasattr(torch, 'Generator'):
        # The garbage collector does not list these objects themselves.
        kinds += (getattr(torch, 'Generator'),)  # noqa: B009
        objects += gc.get_referents(*objects)
    matching = {kind for kind in set(map(type, objects)) if issubclass(kind, kinds)}
    return drop_own_sequences([one for one in objects if type(one) in matching]) if matching else []


def drop_own_sequences(found: list[Any]) -> list[Any]:
    """A sequence of seeds that no variable names belongs to its generator or, if `spawn` has made it, to one item."""
    inner = {id(getattr(one, '_seed_seq', None)) for one in found}
    own = {id(one) for one in found if id(one) in inner or getattr(one, 'spawn_key', None)}
    if own:
        own.difference_update(map(id, list_variables(sys.modules)))
    return [one for one in found if id(one) not in own]


def list_variables(modules: Iterable[str]) -> list[Any]:
    spaces = [getattr(sys.modules.get(name), '__dict__', {}) for name in list(modules)]
    return [value for space in spaces for value in list(space.values())]


def report_seeds(random: Any, report: Callable[[Any], None]) -> None:
    """Makes the module `random` report each generator that gets a seed. Its state does not show where it comes from."""
    seed, setstate = random.Random.seed, random.Random.setstate

    def seed_and_report(self: Any, a: object = None, version: int = 2) -> None:
        seed(self, a, version)
        self._das_is_seeded = a is not None
        if a is not None:
            report(self)

    def set_and_report(self: Any, state: object) -> None:
        setstate(self, state)
        self._das_is_seeded = True
        report(self)

    for original, function in ((seed, seed_and_report), (setstate, set_and_report)):
        function.__name__, function.__qualname__ = original.__name__, original.__qualname__
        function.__module__, function.__doc__ = original.__module__, original.__doc__
        setattr(random.Random, original.__name__, function)
        setattr(random, original.__name__, getattr(random._inst, original.__name__))
