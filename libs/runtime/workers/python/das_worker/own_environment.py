"""A worker without a sandbox runs in the folder and with the variables that `head['ownEnvironment']` describes. It prepares
its own files first, and enters that folder just before the code of the job runs."""

from __future__ import annotations

import os
import re
import signal
import sys
from importlib.machinery import FileFinder, ModuleSpec, all_suffixes
from importlib.util import spec_from_file_location
from types import ModuleType

from das_sandbox import landlock, native

TYPE_CHECKING = False
if TYPE_CHECKING:
    from .heads import ScriptHead

# The node has set these variables when it started the worker.
OF_THE_NODE = ('DAS_WORKER', 'DAS_WORKER_FOLDER', 'CUDA_VISIBLE_DEVICES')
# The kernel splits this line into a program and at most one argument (execve(2), "Interpreter scripts").
SHEBANG = re.compile(r'#![ \t]*(\S+)[ \t]*(.*?)[ \t\r]*$', re.M)
FIRST_LINE_BYTES_MAX = 4096


def adopt_variables(head: ScriptHead) -> None:
    """Replaces the environment of a worker that was started before its job was known."""
    variables = head.get('ownEnvironment', {}).get('variables')
    if variables is None:
        return
    kept = {name: os.environ[name] for name in OF_THE_NODE if name in os.environ}
    os.environ.clear()
    os.environ.update({**variables, **kept})


def list_ignored_signals(head: ScriptHead) -> list[int]:
    """Returns the signals that items ignore as their submitter does. SIGTERM must stop an item, and with an ignored
    SIGCHLD, the worker would get no exit code."""
    wanted = head.get('ownEnvironment', {}).get('ignoredSignals', [])
    kept = (signal.SIGTERM, signal.SIGCHLD)
    return [number for number in wanted if number not in kept and number in signal.valid_signals()]


def enter_folder(head: ScriptHead) -> None:
    """Changes to the folder of the submitter. Does nothing for a sandbox job. Raises OSError."""
    if 'ownEnvironment' in head:
        os.chdir(head['ownEnvironment']['folder'])


def confine_writes(head: ScriptHead, own_folders: list[str]) -> None:
    """Restricts what this worker and its items can change, if the job asks for it. The worker itself needs the
    `own_folders`. No other thread may exist yet, because Landlock would not restrict it. Raises OSError."""
    wanted = head.get('ownEnvironment', {}).get('confinement')
    if wanted is None:
        return
    # Only hosts with their own programs need its threads and sockets.
    from . import network_watch

    mark = network_watch.open_mark()
    native.prctl(native.PR_SET_NO_NEW_PRIVS, 1)
    landlock.restrict_writes(wanted['version'], [*own_folders, *wanted['writable']], wanted['devices'])
    if mark is not None:
        network_watch.watch_network(mark)


def find_code_folder(head: ScriptHead) -> str | None:
    """Returns the real folder of the script or program, or None if the worker has only a copy."""
    return head.get('ownEnvironment', {}).get('codeFolder')


def check_unchanged(head: ScriptHead, script: object) -> None:
    """Raises ImportError if a loaded module of the user is newer than the job, so that earlier workers can run another
    version. The text of `script` was submitted."""
    own = head.get('ownEnvironment')
    if own is None or 'codeAt' not in own:
        return
    folders = [own.get('codeFolder', own['folder']), own['folder']]
    for name, module in list(sys.modules.items()):
        # An attribute of a lazy module would load it.
        path = object.__getattribute__(module, '__dict__').get('__file__') if isinstance(module, ModuleType) else None
        is_ours = module is script or name.partition('.')[0] in ('das_worker', 'das_sandbox')
        if is_ours or not isinstance(path, str) or not is_own_module(path, folders):
            continue
        # `codeAt` is rounded down.
        if os.path.exists(path) and os.stat(path).st_ctime * 1000 >= own['codeAt'] + 1:
            raise ImportError(
                '%s has changed since this job began, so a new worker would run another version of the code. '
                'To continue the job with the new version, run das retry, with --script if the script has changed too. '
                'To prevent this, deploy into a new folder' % path
            )


def is_own_module(path: str, folders: list[str]) -> bool:
    """Libraries write modules into temporary and hidden folders while they load. Package managers touch installed files,
    by hard links."""
    if not path.startswith('/') or '-packages/' in path or path.startswith(sys.base_prefix + '/lib'):
        return False
    temporary = os.path.join(os.environ.get('TMPDIR') or '/tmp', '')
    for folder in (os.path.join(folder, '') for folder in folders):
        if folder != temporary and path.startswith(folder):
            return '/.' not in path[len(folder) - 1 :]
    return os.path.dirname(path) in folders or not (path.startswith(temporary) or '/.' in path)


def read_first_line(path: str) -> str:
    """Returns the line with which a program can name its interpreter. The submitter has not vouched for the text that
    the cluster has stored, so it must not choose what runs.
    An unreadable program has no such line, and fails when it starts."""
    try:
        with open(path, 'rb') as file:
            return os.fsdecode(file.readline(FIRST_LINE_BYTES_MAX))
    except OSError:
        return ''


def read_shebang(text: str) -> list[str]:
    """Returns the interpreter that a program names in its first line, with its argument."""
    found = SHEBANG.match(text)
    return [word for word in found.groups() if word] if found else []


class ProbingFinder(FileFinder):
    """Finds the same modules as its base class. That class lets `pkgutil` recognize the finder of a folder.

    Python lists each folder of `sys.path` at the first import. A remote worker may not list the home, so a script that lies there
    could import nothing. A remote worker may ask whether a name exists, and this finder needs no more."""

    def find_spec(self, fullname: str, target: object = None) -> ModuleSpec | None:
        base = os.path.join(self.path, fullname.rpartition('.')[2])
        is_folder = os.path.isdir(base)
        stems = [os.path.join(base, '__init__'), base] if is_folder else [base]
        for path in (stem + suffix for stem in stems for suffix in all_suffixes()):
            if os.path.isfile(path):
                return spec_from_file_location(fullname, path)
        if not is_folder:
            return None
        namespace = ModuleSpec(fullname, None)
        namespace.submodule_search_locations = [base]
        return namespace


def avoid_listing_home() -> None:
    """Gives the home a `ProbingFinder`, if it is on the module search path."""
    home = os.path.normpath(os.environ.get('HOME', '/'))
    if home in sys.path:
        sys.path_importer_cache[home] = ProbingFinder(home)
