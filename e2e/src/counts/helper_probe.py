"""Runs the helper of a file service, and adds a byte to a file for each flush. Arguments: that file, and the helper."""

import os
import runpy
import sys

flush = os.fsync


def count_flush(handle: int) -> None:
    with open(sys.argv[1], 'ab') as counts:
        counts.write(b'.')
    flush(handle)


os.fsync = count_flush
runpy.run_path(sys.argv[2])
