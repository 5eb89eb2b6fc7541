# @tier fast
"""Waits for a queue whose timeout has almost passed."""

import threading
import unittest
from contextlib import suppress
from queue import Empty, SimpleQueue

from das_node._client.pools.queues import take_next

TIMEOUT = 30


def wait_often():
    # One wait rarely is slow enough to pass its timeout.
    for timeout in [0, 1e-7] * 20_000:
        with suppress(Empty):
            take_next(SimpleQueue(), timeout)


class TakeNext(unittest.TestCase):
    def test_a_timeout_that_passes_before_the_wait_ends_it(self):
        thread = threading.Thread(target=wait_often, daemon=True)
        thread.start()
        thread.join(TIMEOUT)
        self.assertFalse(thread.is_alive())
