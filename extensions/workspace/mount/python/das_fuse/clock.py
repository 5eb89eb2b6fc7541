"""The clock of the submitter. All times in a mount follow it, so an item can compare them and copy them."""

import time


class Clock:
    # The distance by which the submitter is ahead of the node. The executor measures it for each part.
    offset_ms: float = 0

    def read_ns(self) -> int:
        return time.time_ns() + int(self.offset_ms * 10**6)


clock = Clock()
