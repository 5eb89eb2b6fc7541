"""Makes the script importable in its child processes. `multiprocessing` and joblib send only the names of a function
and its module to a child process, which then imports the module."""

from __future__ import annotations

import contextlib
import json
import os
import sys

TYPE_CHECKING = False
if TYPE_CHECKING:
    from types import ModuleType

    from .heads import ScriptHead

FOLDER = '.das-import'
DATA = 'job.json'
# The text of a module for child processes. A child process runs in a new interpreter, which has none of the worker's
# modules.
SCRIPT = '''"""The script of the job, for its child processes."""


def _load():
    import json, linecache, os

    with open(os.path.join(os.path.dirname(__file__), 'job.json'), encoding='utf-8') as file:
        job = json.load(file)
    text, name = job['text'], job['filename']
    globals().update(__file__=job['file'], __package__=job['package'], __spec__=None)
    linecache.cache[name] = (len(text), None, text.splitlines(True), name)
    exec(compile(text, name, 'exec', dont_inherit=True), globals())


_load()
'''
DAS = '''"""Describes the job to child processes of the script."""
import json as _json
import os as _os

with open(_os.path.join(_os.path.dirname(__file__), 'job.json'), encoding='utf-8') as _file:
    _job = _json.load(_file)
params, job, context, node = _job['params'], _job['job'], _job['context'], _job['node']
part = attempt = is_repeat = None
traceparent = _os.environ.get('TRACEPARENT')


class LockError(Exception):
    pass


class LockTimeout(LockError):
    pass


class LockLost(LockError):
    pass


class ObjectError(Exception):
    pass


class Fail(Exception):
    pass


class Retry(Exception):
    def __init__(self, message='', after=None, pause=False):
        super().__init__(message)
        self.after, self.pause = after, pause


def _refuse(name, error):
    def refuse(*args, **kwargs):
        raise error('das.%s works only in the process of the script, not in its child processes' % name)

    return refuse


lock, output_dir = _refuse('lock', LockError), _refuse('output_dir', RuntimeError)
object, put = _refuse('object', ObjectError), _refuse('put', ObjectError)


def progress(share=None):
    pass


def cancelled():
    return False
'''


class ChildImports:
    """Writes the script to the worker's folder, and adds that folder to the module search path. Child processes
    inherit the path."""

    def __init__(self, head: ScriptHead, text: str, module: ModuleType) -> None:
        self._data: dict[str, object] = {name: head[name] for name in ('params', 'job', 'node', 'filename')}
        self._data.update(context=head.get('context', {}), text=text, file=module.__file__, package=module.__package__)
        self._folder = FOLDER
        # Only child processes need these files, so the script runs without them.
        with contextlib.suppress(OSError):
            os.makedirs(FOLDER, mode=0o700, exist_ok=True)
            for name, content in ((DATA, json.dumps(self._data)), ('das_job.py', SCRIPT), ('das.py', DAS)):
                self._write(name, content)
            path = os.path.join(os.getcwd(), FOLDER)
            # The user account of the worker possibly cannot access the folder by its absolute path.
            self._folder = path if os.access(path, os.X_OK) else '/proc/self/cwd/' + FOLDER
            sys.path.append(self._folder)

    def change_job(self, job: str | None, context: object) -> None:
        """Describes another job to the child processes that a shared worker starts from now on."""
        self._data.update(job=job, context=context)
        with contextlib.suppress(OSError):
            self._write(DATA, json.dumps(self._data))

    def _write(self, name: str, content: str) -> None:
        with open(os.path.join(self._folder, name), 'w', encoding='utf-8') as file:
            file.write(content)
