"""Writes the files of ended items to the disk, and records this in their intents (ADR 26).
`src/manifests/flusher.ts` sends the messages. The process flushes once more when its input ends, so it also does that
for a node that was killed."""

import os
import signal
import sys

# A shutdown can come during the imports. `serve` takes the signal later.
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGTERM, signal.SIGHUP, signal.SIGINT])
# In isolated mode, the module search path does not include the folder of this file.
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from das_flush.schedule import serve  # noqa: E402

serve()
