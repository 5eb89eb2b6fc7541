"""The root folder of one worker on a copy (ADR 83). Three processes take part:

- The daemon (`server.py`) stays in the namespaces of the node. It answers the FUSE requests of the kernel.
- The init (`init.py`) is the first process of the new namespaces. It mounts, and waits for the worker.
- The worker runs the command, with the view as its root folder.

A view of software (`software.py`) has only the first two.
Each of them ends when another one or the executor has ended. The mounts end with the namespaces.
Argument: the folder of `das_sandbox`. The descriptors 1 to 3 belong to the worker. The descriptors 4 and 5 connect the
daemon and the init to the executor. `src/view/messages.ts` declares their messages."""

from __future__ import annotations

import binascii
import json
import marshal
import os
import sys
from importlib.machinery import FileFinder, SourceFileLoader

TYPE_CHECKING = False
if TYPE_CHECKING:
    from types import CodeType

# The code of our modules, by their names.
codes: dict[str, CodeType | None] = {}


class KeptLoader(SourceFileLoader):
    """The installation can be read-only. So the executor keeps the bytecode, and only its first view compiles."""

    def get_code(self, fullname: str) -> CodeType | None:
        if fullname not in codes:
            codes[fullname] = super().get_code(fullname)
        return codes[fullname]


def main() -> None:
    # The executor sends nothing more until the view has replied.
    with open(4, 'rb', closefd=False) as channel:
        line = channel.readline()
    if not line.endswith(b'\n'):
        return
    start = json.loads(line)
    is_compiled = start.get('bytecode', {}).get('python') == sys.version
    if is_compiled:
        codes.update(marshal.loads(binascii.a2b_base64(start['bytecode']['modules'])))
    # In isolated mode, the module search path does not include the folder of this file.
    own, sandbox = sys.path[:0] = [os.path.dirname(os.path.abspath(__file__)), sys.argv[1]]
    for folder in (sandbox, os.path.join(sandbox, 'das_sandbox'), os.path.join(own, 'das_view')):
        sys.path_importer_cache[folder] = FileFinder(folder, (KeptLoader, ['.py']))
    from das_view.start import run_view

    modules = '' if is_compiled else binascii.b2a_base64(marshal.dumps(codes)).decode()
    run_view(start['plan'], {'python': sys.version, 'modules': modules} if modules else None)
    # The cleanup of the interpreter would visit each node of the tree.
    os._exit(0)


main()
