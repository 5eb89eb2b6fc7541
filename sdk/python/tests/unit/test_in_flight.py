# @tier fast
"""How many calls of `submit` a pool sends. Too few make the parts short, and too many cannot be cancelled."""

import unittest
from unittest import mock

from das_node._client.pools import pool as pools

WORKERS = 2
NOW = 100.0


def count_in_flight(call_ms):
    """Returns the limit just after each worker has ended a call."""
    pool = pools.Pool(mock.Mock(max_workers=WORKERS))
    ends = [NOW - age_ms / 1_000 for age_ms in range(0, 3_000, call_ms)]
    pool._ends.extend(sorted(ends * WORKERS))
    with mock.patch.object(pools, 'time', monotonic=lambda: NOW):
        return pool._count_in_flight_max()


class InFlight(unittest.TestCase):
    def test_long_calls_are_sent_as_by_the_standard_pool(self):
        self.assertEqual(count_in_flight(1_000), 2 * WORKERS + 1)

    def test_short_calls_fill_a_running_and_a_waiting_part(self):
        work_ms = count_in_flight(10) * 10 / WORKERS
        self.assertGreater(work_ms, 400)
        self.assertLess(work_ms, 700)
