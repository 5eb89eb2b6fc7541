"""A shutdown sends SIGTERM to all processes, one after the other. So a command can end before its worker has got the
signal, and would look like a finished item (ADR 26)."""

from __future__ import annotations

import signal
from time import monotonic, sleep

from .piping import describe_ending

TYPE_CHECKING = False
if TYPE_CHECKING:
    from das_sandbox.json_types import JsonObject

    from .piping import Run
    from .state import State

WAIT_S_MAX = 1
POLL_S = 0.001
# A program can handle the signal, and exit with any code. The worker then waits for this share of the item's time.
SHARE_AFTER_FAILURE = 0.05
SHARE_AFTER_SUCCESS = 0.005


def is_terminated(ending: JsonObject) -> bool:
    """A shell that outlives its program reports a signal as 128 plus its number."""
    return ending.get('signal') == 'SIGTERM' or ending.get('exitCode') == 128 + signal.SIGTERM


def wait_for_shutdown(state: State, run: Run) -> None:
    """Gives the worker a moment to get its own SIGTERM, after a local command has ended."""
    if state.journal is None:
        return
    share = SHARE_AFTER_FAILURE if run.exit else SHARE_AFTER_SUCCESS
    wait_s = WAIT_S_MAX if is_terminated(describe_ending(run.exit)) else share * (monotonic() - run.began)
    end = monotonic() + min(wait_s, WAIT_S_MAX)
    while not state.cancelled and monotonic() + POLL_S <= end:
        sleep(POLL_S)
