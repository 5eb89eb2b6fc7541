"""Warns when calls depend on state that their worker lacks. Workers watch the calls, and the caller reads their state changes."""

from __future__ import annotations

import sys
import warnings
from functools import cache
from typing import Any, Optional

from das_node.errors import DasWarning, warn

from . import internals, reports
from .namespace import MAIN, Key, get_main_globals, list_received, read
from .stamps import is_same, take_stamp

Stamps = dict[Key, Optional[list[Any]]]
# The ID of a pool, and a variable that a call has changed. None says that the pool has a new worker.
StateChange = tuple[str, Optional[str]]

SEED_WARNING = 'calls do not get the seed of numpy.random. Pass a seed to each call, or set one in an initializer'

# In the caller: a variable that the worker of a pool has changed, by the ID of the pool.
_changed: dict[str, str] = {}


class Watch:
    """What a worker still looks for. It reports each finding once, and its later calls cost nothing."""

    def __init__(self) -> None:
        self.is_seed_expected = False
        # Only a pool with one worker has an ID. In other pools, a call cannot rely on the changes of an earlier one.
        self.pool: str | None = None

    def begin(self, pool: str | None) -> None:
        """Announces a new worker."""
        self.pool = pool
        if pool:
            reports.add_state_change((pool, None))

    def take_stamps(self) -> Stamps:
        """Returns the state of the variables before a call."""
        if not self.pool:
            return {}
        keys = [*list_received(), *((MAIN, name) for name in list(get_main_globals()) if name[:2] != '__')]
        return {key: _take_stamp(key) for key in dict.fromkeys(keys)}

    def check(self, before: Stamps) -> None:
        """Reports what a call has done."""
        if self.is_seed_expected and _has_drawn_unseeded():
            self.is_seed_expected = False
            warnings.warn(SEED_WARNING, DasWarning, stacklevel=1)
        changed = next((key for key in before if not is_same(before[key], _take_stamp(key))), None)
        if self.pool and changed:
            reports.add_state_change((self.pool, '.'.join(changed).removeprefix(f'{MAIN}.')))
            self.pool = None


watch = Watch()


def _take_stamp(key: Key) -> list[Any] | None:
    """A variable without a stamp counts as changed."""
    return take_stamp([read(key)])


def read_state_changes(state_changes: list[StateChange]) -> None:
    """Runs in the caller. Warns if a new worker follows one whose calls have changed a variable."""
    for pool, variable in state_changes:
        if variable:
            _changed[pool] = variable
        elif lost := _changed.pop(pool, None):
            warn(f'the worker was replaced, so any changes of earlier calls to the global variable {lost} are lost')


def is_numpy_seeded() -> bool:
    """Returns whether this process has called `numpy.random.seed`, which removes the initial sequence of seeds."""
    generator = internals.find_bit_generator()
    return generator is not None and internals.get_seed_sequence(generator) is None


def _has_drawn_unseeded() -> bool:
    generator = internals.find_bit_generator()
    if type(generator).__name__ != 'MT19937' or is_numpy_seeded():
        return False
    return _read_position(generator) != _compute_start(internals.get_seed_sequence(generator))


@cache
def _compute_start(seeds: object) -> tuple[int, int]:
    return _read_position(sys.modules['numpy.random'].MT19937(seeds))


def _read_position(generator: Any) -> tuple[int, int]:
    state = generator.state['state']
    return state['pos'], state['key'][0]
