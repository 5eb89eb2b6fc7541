"""Decides whether an exception goes to the cluster, which runs the call again, or to the caller."""

from __future__ import annotations

from das_node import worker
from das_node.retrying import Fail, Retry

# The cluster fails an item that asks for a further pause.
PAUSES_MAX = 100


def has_retry(error: BaseException) -> bool:
    """Returns whether the cluster shall run a call again. It then applies the pause and the rate of the job."""
    if isinstance(error, Retry) and error.pause:
        return worker.is_worker() and count_pauses() < PAUSES_MAX
    retries = worker.params.get('retries', 0)
    return retries > 0 and worker.attempt <= retries and not isinstance(error, Fail)


def count_pauses() -> int:
    """Returns the pauses of the running item. The ID of its part ends with all its tries, but `attempt` omits pauses."""
    tries = int(worker.part.partition('~')[2] or 0)
    return max(tries - int(worker.attempt) + 1, 0)
