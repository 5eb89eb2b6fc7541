"""Names the stream of random numbers that each call gets. The worker derives the stream from this name.

A name has the number of the `submit` or the map, and a digest of each global generator that the caller may have seeded.
"""

from __future__ import annotations

import pickle
import random
import sys
import threading
from functools import lru_cache
from hashlib import blake2b
from typing import Any

from . import internals, namespace
from .namespace import find, get_main_globals, read

GENERATORS = (
    ('random', 'Random'),
    *(('numpy.random', name) for name in ('Generator', 'RandomState', 'BitGenerator', 'SeedSequence')),
    ('torch', 'Generator'),
)
GLOBAL_GENERATORS = (('random', '_inst'), ('numpy.random.mtrand', '_rand'), ('torch', 'default_generator'))
# A Mersenne Twister never reads these bits of its first word again. They count the names that one seed has given. So a
# new seed repeats the streams, as it would repeat the numbers of a loop, and the caller's own numbers do not change.
COUNTER_BITS = 0x7FFFFFFF
TORCH_SEED_MAX = 1 << 32

_lock = threading.RLock()
_serial = 0
# The state of `random` as long as the program has neither seeded nor used it since this import.
_untouched = hash(random.getstate()[1])


class Sent:
    """A generator object that calls have received. It keeps the object, so that no other one gets its ID."""

    def __init__(self, generator: object) -> None:
        self.generator = generator
        self.origin = _serial
        self.state = b''
        self.copies = 0


_sent: dict[int, Sent] = {}
_sent_max = 64


def open_stream() -> str:
    """Returns the name for the next `submit` or map."""
    global _serial
    with _lock:
        _serial += 1
        seeds = {'random': _count_standard(), 'numpy.random': _count_numpy(), 'torch': _describe_torch()}
        return ','.join([str(_serial), *(f'{name}={seed}' for name, seed in seeds.items() if seed)])


@lru_cache(maxsize=16)
def parse_stream(text: str) -> tuple[int, dict[str, str]]:
    """Returns the number and the digests of a name. A digest with `?` may come from a generator without a seed."""
    serial, *seeds = text.split(',')
    return int(serial), {name: seed for name, _, seed in (seed.partition('=') for seed in seeds)}


def _advance(word: int) -> int:
    return word & ~COUNTER_BITS | (word + 1) & COUNTER_BITS


def _count_standard() -> str:
    global _untouched
    version, words, gauss = random.getstate()
    digest = hash(words)
    is_touched = digest != _untouched
    if not is_touched and not _names_random():
        return ''
    if words[-1] == 0:
        return f'{digest:x}.{_serial}'
    counted = (_advance(words[0]), *words[1:])
    random.setstate((version, counted, gauss))
    if not is_touched:
        _untouched = hash(counted)
    return f'{"" if is_touched else "?"}{digest:x}'


def _names_random() -> bool:
    """Returns whether the script has imported `random`. It can then have set a seed before it imported this package."""
    return any(value is random or value is random.seed for value in list(get_main_globals().values()))


def _count_numpy() -> str:
    generator = internals.find_bit_generator()
    is_twister = type(generator).__name__ == 'MT19937'
    # `numpy.random.seed` removes the initial sequence of seeds.
    if generator is None or (is_twister and internals.get_seed_sequence(generator) is not None):
        return ''
    with generator.lock:
        state = generator.state
        if not is_twister or state['state']['pos'] == 0:
            return f'{_digest(pickle.dumps(state))}.{_serial}'
        words = state['state']['key']
        digest = f'{_digest(words.tobytes())}.{state["state"]["pos"]}'
        words[0] = _advance(int(words[0]))
        generator.state = state
    return digest


def _describe_torch() -> str:
    generator: Any = read(('torch', 'default_generator'))
    if not hasattr(generator, 'get_state'):
        return ''
    mark = '' if generator.initial_seed() < TORCH_SEED_MAX else '?'
    return f'{mark}{_digest(bytes(generator.get_state().tolist()))}.{_serial}'


def _digest(data: bytes) -> str:
    return blake2b(data, digest_size=8).hexdigest()


def is_generator(kind: type) -> bool:
    """Returns whether the objects of a class have the state of a random sequence."""
    return any(read(key) in kind.__mro__ for key in GENERATORS) and kind is not random.SystemRandom


def _find(generator: object) -> Sent:
    global _sent_max
    with _lock:
        if len(_sent) > _sent_max:
            for key in [key for key, sent in _sent.items() if sys.getrefcount(sent.generator) <= 2]:
                del _sent[key]
            _sent_max = 64 + 2 * len(_sent)
        return _sent.setdefault(id(generator), Sent(generator))


def reduce_global(generator: object) -> tuple[Any, ...] | None:
    """An object such as `scipy.stats.norm` refers to the generator of a module, and must use that of the worker."""
    return next(((find, key) for key in GLOBAL_GENERATORS if read(key) is generator), None)


def reduce_shared(generator: Any, label: str) -> tuple[Any, ...] | None:
    """Pickles a generator that many calls share. `label` separates the copies that one call gets of it."""
    # A child of a sequence of seeds belongs to one call, unless a variable names it.
    if getattr(generator, 'spawn_key', None) and id(generator) not in map(id, list(get_main_globals().values())):
        return None
    return _attach(generator, 'adopt', _find(generator).origin, label)


def reduce_argument(generator: Any) -> tuple[Any, ...] | None:
    """The first call that gets a generator draws its numbers, as in a loop. Later ones must not draw them again."""
    sent, state = _find(generator), pickle.dumps(_read_state(generator))
    sent.copies, sent.state = sent.copies + 1 if state == sent.state else 0, state
    return _attach(generator, 'branch', sent.copies) if sent.copies else None


def _read_state(generator: Any) -> object:
    if hasattr(generator, 'manual_seed'):
        return generator.get_state().tolist()
    if isinstance(generator, random.Random):
        return generator.getstate()
    bits = getattr(generator, 'bit_generator', None) or getattr(generator, '_bit_generator', generator)
    return bits.state


def _attach(generator: Any, method: str, *arguments: object) -> tuple[Any, ...]:
    create, created_from, *rest = generator.__reduce_ex__(4)
    state = rest[0] if rest else None
    return create, created_from, (state, method, arguments), None, None, receive


def receive(generator: Any, sent: tuple[Any, str, tuple[Any, ...]]) -> None:
    """Runs in a worker. Restores a generator, and passes it to the streams of the worker."""
    state, method, arguments = sent
    if state is not None:
        generator.__setstate__(state)
    namespace.received_generators += 1
    if streams := find_streams():
        getattr(streams, method)(generator, *arguments)


def find_streams() -> Any:
    """Returns the object that gives each call of this worker its streams, or None outside a worker."""
    return getattr(sys.modules.get('das'), '_streams', None)
