"""The state that the worker and the executor share through a file, without messages. The worker maps the file into its
memory. The file contains numbers of 8 bytes, and can be read after this process has exited."""

from __future__ import annotations

import contextlib
import mmap
import os
import signal
from contextvars import ContextVar
from time import time

from .channel import Closed
from .records import Records

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Collection
    from typing import Any, Protocol

    from .journal import Journal
    from .locks import Locks
    from .output_folder import OutputFolder
    from .started import Started

    class Placed(Protocol):
        """The facts of an item in a place that scripts can read."""

        values: dict[str, Any]
        is_cancelled: bool


FILE = '.das-progress'
NO_ITEM = 2**64 - 1
# The position of the end of the lease (ms since 1970). It is 0 for a part without one.
LEASE_AT = 40
# The stages of a stop: start no further item; also give up the items that run at once; discard later results.
FINISH, REPORT, CANCEL = 1, 2, 3
# The item to which the running code belongs, while several items run at once.
current: ContextVar[Started | None] = ContextVar('das_item', default=None)


class State:
    """`view[0]`: the current item. `view[1]`: the size of the records. `view[2]`: the stage of a stop. `view[3]`: the
    end of the started items, if it does not follow from the current one. `view[4]`: a counter of all other progress."""

    def __init__(self, locks: Locks) -> None:
        self.handle = os.open(FILE, os.O_RDWR)
        self._map = mmap.mmap(self.handle, 40)
        self.view = memoryview(self._map).cast('Q')
        self.view[0] = NO_ITEM
        self.records = Records(self.handle, self.view)
        self.cancelled = False
        # Set for functions that run locally. A shutdown also ends the programs that they call, so no later result may count.
        self.exits_in_shutdown = False
        # Set while `split` runs. A cancellation then raises `Closed` in the script, so that its `finally` blocks run.
        self.is_interruptible = False
        # The limit of CPU time for each item (ms).
        self.cpu_ms: float | None = None
        # The process groups of the commands that run at the moment.
        self.commands: set[int] = set()
        # Also receives the progress while several items run at once.
        self.on_progress: Callable[[], None] | None = None
        # Runs a function in the main thread and returns its result, while several items run at once.
        self.call_in_main: Callable[[Callable[[], str]], str] | None = None
        # The items that run at once, oldest first.
        self.running: Collection[Started] = ()
        # Sends the finished results. The thread of `watcher` calls it, so that they do not wait for a long item.
        self.send_finished: Callable[[], None] = lambda: None
        self.locks = locks
        # The folder for files that the script writes, if the job returns them.
        self.output: OutputFolder | None = None
        # The journal of the running part, if it is a local command.
        self.journal: Journal | None = None
        self._ours = True

    @property
    def is_part_ending(self) -> bool:
        """Whether the part must start no further item."""
        return self.view[2] >= FINISH or (self.journal is not None and self.journal.is_closed)

    @property
    def is_lease_over(self) -> bool:
        """Whether the executor has stalled or has lost contact. That ends the time slice, because the part may soon run
        elsewhere."""
        return 0 < int.from_bytes(os.pread(self.handle, 8, LEASE_AT), 'little') < time() * 1000

    @property
    def are_results_discarded(self) -> bool:
        """The value of `das.cancelled()`. SIGTERM alone is not sufficient, because Slurm sends it to all processes. The
        executor would then commit the result of an item that has returned early."""
        return self._ours and self.view[2] >= CANCEL

    def find_placed(self) -> Placed | None:
        """Returns the item in a place to which the running code belongs. `Places` replaces this method and the next."""
        return None

    def list_running(self) -> Collection[Started]:
        return list(self.running)

    def advance(self) -> None:
        self.view[4] += 1
        if self.on_progress:
            self.on_progress()

    def exit_if_shut_down(self) -> None:
        """Dies of a SIGTERM that is no cancellation. With another signal, a shutdown would count as a crash."""
        if self.cancelled and not self.are_results_discarded:
            signal.signal(signal.SIGTERM, signal.SIG_DFL)
            signal.raise_signal(signal.SIGTERM)

    def cancel(self, *_: object) -> None:
        self.cancelled = True
        if self.exits_in_shutdown:
            self.exit_if_shut_down()
        for group in list(self.commands):
            with contextlib.suppress(ProcessLookupError):
                os.killpg(group, signal.SIGTERM)
        if self.is_interruptible and self.are_results_discarded:
            # A second signal must not interrupt the clean-up.
            self.is_interruptible = False
            raise Closed

    def leave_to_parent(self) -> None:
        """Called in a process that the script forked. That process must not report progress, and must not handle the
        signals for the worker."""
        if not self._ours:
            return
        self._ours = False
        # The forked process can still call `das.progress()`, but the call has no effect.
        self.advance = lambda: None
        self.view.release()
        os.close(3)
        signal.signal(signal.SIGTERM, signal.SIG_DFL)
