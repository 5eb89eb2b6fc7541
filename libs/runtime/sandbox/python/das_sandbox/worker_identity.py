"""Makes the process IDs of workers differ. A new PID namespace counts from 1, so the main process of every worker would
have the ID 2. Scripts that use their process ID as a random seed would then all draw the same numbers."""

import _thread
import os

LAST_ID = '/proc/sys/kernel/ns_last_pid'
MAX_ID = '/proc/sys/kernel/pid_max'
# After the maximum, the kernel continues with ID 300. The headroom keeps the IDs of the worker's own processes below
# the maximum.
RESERVED_IDS, HEADROOM = 300, 2048
# Maximum number of process IDs to use up if the next ID cannot be set. Each takes about 0.03 ms.
SKIPPED_MAX = 256


def skip_process_ids() -> None:
    """Makes the next process of this PID namespace start with a random process ID."""
    try:
        with open(MAX_ID) as file:
            last = int(file.read()) - HEADROOM
        with open(LAST_ID, 'w') as file:
            file.write(str(RESERVED_IDS + random_below(last - RESERVED_IDS)))
    except (OSError, ValueError):
        # The next process ID cannot be set: there is no /proc, it is read-only, or the kernel has no such setting.
        # Threads also take IDs from the sequence, so some threads are started instead.
        use_up_ids(random_below(SKIPPED_MAX))


def random_below(limit: int) -> int:
    """Returns a random number below `limit`. Does not use the module `random`, because forked processes inherit its
    state and would all get the same number."""
    return int.from_bytes(os.urandom(8), 'little') % limit


def use_up_ids(count: int) -> None:
    running = _thread.allocate_lock()
    for _ in range(count):
        running.acquire()
        _thread.start_new_thread(running.release, ())
    with running:
        pass
