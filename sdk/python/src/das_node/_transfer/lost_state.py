"""Warns when calls depend on state that their worker lacks. Workers watch the calls, and the caller reads their state changes."""

from __future__ import annotations

from typing import Any, Optional

from das_node.errors import warn

from . import reports
from .namespace import MAIN, Key, get_main_globals, list_received, read
from .stamps import is_same, take_stamp

Stamps = dict[Key, Optional[list[Any]]]
# The ID of a pool, and a variable that a call has changed. None says that the pool has a new worker.
StateChange = tuple[str, Optional[str]]

# In the caller: a variable that the worker of a pool has changed, by the ID of the pool.
_changed: dict[str, str] = {}


class Watch:
    """What a worker still looks for. It reports each finding once, and its later calls cost nothing."""

    def __init__(self) -> None:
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
