"""The root folder of one remote worker (ADR 27). Three processes take part:

- The daemon (`server.py`) stays in the namespaces of the node. It answers the FUSE requests of the kernel.
- The init (`init.py`) is the first process of the new namespaces. It mounts, and waits for the worker.
- The worker runs the command, with the mount as its root folder.

A software mount (`software.py`) has only the first two.
Each of them ends when another one or the executor has ended. The mounts end with the namespaces.
This program is the template from which the daemons are forked (`template.py`). Argument: the folder of `das_sandbox`."""

import os
import sys

# In isolated mode, the module search path does not include the folder of this file.
sys.path[:0] = [os.path.dirname(os.path.abspath(__file__)), sys.argv[1]]
from das_fuse.template import serve  # noqa: E402

serve()
