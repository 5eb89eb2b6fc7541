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


# A local interpreter starts in the folder of the submitter, because relative search paths depend on it.
if 'DAS_WORKER_FOLDER' in os.environ:
    os.chdir(os.environ['DAS_WORKER_FOLDER'])
head = json.loads(take(int.from_bytes(take(5)[:4], 'little')))
if head.get('texts'):
    # The executor does not know this interpreter, so the modules arrive as source text. The executor is possibly not
    # the parent of this process, so the process ID of the parent is determined here.
    if head.get('compiled', {}).get('version') == sys.version.split()[0] and sys.implementation.name == 'cpython':
        install(head['compiled']['modules'], compiled)
    else:
        install(head['modules'], from_text)
    head['parent'] = os.getppid()
    if head.get('within', {}).get('users') and sys.modules['das_sandbox.limits'].namespaces_are_counted():
        head['ownAccount'] = True
else:
    install(head['modules'], compiled)
sys.modules['das_sandbox.title'].show_role('worker')
sys.argv = ['']
sys.modules['das_worker.main'].start(head)
