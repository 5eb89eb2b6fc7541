"""Runs the replay of the plans on the input, and dies just before a call that changes the disk, or within a write.
Arguments: the folder of `das_replay`, and the number of calls that succeed. Exits with 0 if the replay has fewer."""

import json
import os
import sys
from typing import Any

sys.path.insert(0, sys.argv[1])
from das_replay import paths, steps

remaining = int(sys.argv[2])


def guard(owner: Any, name: str) -> None:
    call = getattr(owner, name)

    def run(*arguments: Any, **options: Any) -> Any:
        global remaining
        remaining -= 1
        if remaining >= 0:
            return call(*arguments, **options)
        if name in ('write', 'pwrite') and len(arguments[1]) != 48:
            call(arguments[0], arguments[1][: len(arguments[1]) // 2], *arguments[2:])
        os._exit(9)

    setattr(owner, name, run)


for function in 'mkdir rmdir unlink rename write pwrite ftruncate chmod utime fsync'.split():
    guard(os, function)
guard(paths.LIBC, 'renameat2')
os.umask(0)
sys.exit(any(steps.replay_group(json.load(sys.stdin), False)))
