"""An item that runs next to others."""

from __future__ import annotations

from time import monotonic

from . import failures

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Mapping
    from typing import Any

    from das_sandbox.json_types import JsonObject

    from .outcomes import Outcome

# Maximum time between two checks of the timeouts (seconds).
TICK_S = 0.25
NO_LIMIT = float('inf')


def choose_tick_s(limits: Mapping[str, Any]) -> float:
    return min(TICK_S, limits.get('timeoutMs', NO_LIMIT) / 4000, limits.get('wallMs', NO_LIMIT) / 10000)


class Started:
    """An item that has started. `ran_s`, `idle_s`: the time since its start and since its last progress."""

    def __init__(self, number: int) -> None:
        self.number, self.since = number, monotonic()
        self.ran_s = self.idle_s = 0.0
        self.outcome: Outcome | None = None

    def find_excess(self, limits: Mapping[str, Any], checked_at: float, now: float, tick_s: float) -> JsonObject | None:
        """Counts the time since the last check. Returns the failure if the item has exceeded a time limit."""
        # A longer time means that the whole worker was suspended, which is not the fault of each item.
        passed_s = min(now - max(checked_at, self.since), 2 * tick_s)
        self.idle_s += passed_s
        self.ran_s += passed_s
        if self.idle_s >= limits.get('timeoutMs', NO_LIMIT) / 1000 + 2 * tick_s:
            return {'code': 'ITEM_TIMEOUT', 'message': 'no progress'}
        return failures.by_limit('wall') if self.ran_s >= limits.get('wallMs', NO_LIMIT) / 1000 else None
