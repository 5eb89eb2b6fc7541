# Python runs this text with `-c`, after the text of install_modules.py, which defines `install`. Reads the worker's
# modules from file descriptor 3.
import json
import os
import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from install_modules import compiled, from_text, install


def take(size: int) -> bytes:
    taken = b''
    while len(taken) < size:
        piece = os.read(3, size - len(taken))
        if not piece:
            os._exit(70)
        taken += piece
    return taken


head = json.loads(take(int.from_bytes(take(5)[:4], 'little')))
if head.get('texts'):
    # The executor has not compiled the modules for this interpreter, so they arrive as source text. The executor is
    # possibly not the parent of this process, so the process ID of the parent is determined here.
    install(head['modules'], from_text)
    head['parent'] = os.getppid()
    if head.get('within', {}).get('users') and sys.modules['das_sandbox.limits'].namespaces_are_counted():
        head['ownAccount'] = True
else:
    install(head['modules'], compiled)
sys.argv = ['']
sys.modules['das_worker.main'].start(head)
