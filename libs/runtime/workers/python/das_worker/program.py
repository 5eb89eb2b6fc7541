"""Builds the program and the arguments with which a command runs. The executor has parsed the placeholders
(src/command). An item is not inserted into shell text, so the shell cannot execute parts of it."""

from __future__ import annotations

import contextlib
import errno
import os
import re
import signal

from das_sandbox.limits import format_cpu_limit

from .encode import format_typed, parse_typed
from .item_values import ITEM_BYTES_MAX, BadItem, ItemValues
from .own_environment import find_code_folder, list_ignored_signals, read_first_line, read_shebang
from .plain_command import expand_plain, parse_plain

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Sequence

    from .heads import CommandHead, PartHead

BASH_PATHS = ('/bin/bash', '/usr/bin/bash', '/usr/local/bin/bash')
FOLDER = '.das-program'
# The interpreters of files without `#!`, by extension. Any other file is shell text, as it is for a shell.
INTERPRETERS = {
    '.awk': ['awk', '-f'],
    '.lua': ['lua'],
    '.pl': ['perl'],
    '.r': ['Rscript'],
    '.rb': ['ruby'],
    '.zsh': ['zsh'],
}
VARIABLE = re.compile(r'[A-Za-z_][A-Za-z0-9_]{0,99}\Z')
# Python ignores or handles these signals, but programs expect the default action.
DEFAULT_SIGNALS = [getattr(signal, name) for name in ('SIGPIPE', 'SIGXFSZ', 'SIGTERM', 'SIGINT', 'SIGHUP', 'SIGCHLD')]


class Program:
    """The program of a command. `run`: `shell` (the text is for a shell), `words` (the words are a program and its
    arguments) or `file` (the text is the program)."""

    def __init__(self, head: CommandHead) -> None:
        self.run = head['command']['run']
        self._head = head
        self.text, self.variables, self.words = head['text'], head['variables'], head['words']
        rules = head['command'].get('values') or {}
        # Without a placeholder, the command reads the item from standard input. It always reads a block from there.
        self.has_placeholder = rules.get('blocks') != 'input' and (
            bool(self.variables) or any(len(word) > 1 for word in self.words)
        )
        self.per_item = head['command']['perItem'] or self.has_placeholder
        self.path = locate(head) if self.run == 'file' else None
        self._is_real_file = find_code_folder(head) is not None
        if self.path is not None and self._is_real_file:
            self.text = read_first_line(self.path)
        self._default_signals = set(DEFAULT_SIGNALS).difference(list_ignored_signals(head))
        self.shell = find_shell()
        self.may_be_missing = bool(head.get('ownEnvironment', {}).get('mayLackPrograms'))
        self._may_be_plain = self.run == 'shell' and self.per_item and not head.get('runsItems')

    def prepare(
        self, item: bytes = b'', number: int = 0, path: str | None = None, slot: int = 1
    ) -> tuple[list[str], dict[str, str]]:
        """Returns the program with its arguments, and the environment variables for an item. `path`: the path of the
        file, if the item is the name of a file. Raises BadItem."""
        values = ItemValues(self._head, item, {'#': str(number + 1), '%': str(slot)}, path)
        if self._head.get('runsItems'):
            # After a space, the shell cannot take the item for its own option.
            return [self.shell, '-c', ' ' + values.join(), 'das'], {}
        if self.run == 'shell':
            text, variables = values.fill_shell(self._head.get('groups', [self.text]), self.variables)
            if len(os.fsencode(text)) > ITEM_BYTES_MAX and text != self.text:
                raise BadItem('the item has too many values for one command')
            return [self.shell, '-c', text, 'das'], variables
        words = [filled for word in self.words for filled in values.fill_word(word)]
        if self.path is None:
            return words, {}
        return [*self._list_interpreter(self.path), self.path, *words], {}

    def list_texts(self, item: bytes) -> list[bytes | str]:
        """Returns the values of an item that can be paths. Raises BadItem."""
        return ItemValues(self._head, item, {}, None).list_texts()

    def _list_interpreter(self, path: str) -> list[str]:
        if self.text.startswith('#!'):
            # A sandbox gets an executable copy, so only the person's own file can lack the bit.
            return read_shebang(self.text) if self._is_real_file and not os.access(path, os.X_OK) else []
        return INTERPRETERS.get(os.path.splitext(path)[1].lower(), [self.shell])

    def start(self, argv: list[str], files: Sequence[int], env: dict[str, str], cpu_s: float | None = None) -> int:
        """Starts the program in its own process group and returns the process ID. `files`: the handles that become its
        descriptors 0, 1 and 2; `cpu_s`: the limit of CPU time (seconds). Raises OSError."""
        if cpu_s is not None:
            argv = self._limit(argv, env, cpu_s)
        actions: list[tuple[int, ...]] = [(os.POSIX_SPAWN_DUP2, handle, number) for number, handle in enumerate(files)]
        # Closes descriptor 3, because the program must not inherit the connection to the executor.
        actions.append((os.POSIX_SPAWN_CLOSE, 3))
        options = {'file_actions': actions, 'setpgroup': 0, 'setsigmask': (), 'setsigdef': self._default_signals}
        plain = parse_plain(argv[2]) if self._may_be_plain and cpu_s is None else None
        if plain is not None:
            try:
                words = expand_plain(plain, env)
                return os.posix_spawnp(
                    words[0], words, {**env, 'PWD': find_working_folder(env.get('PWD', ''))}, **options
                )
            except (OSError, KeyError):
                # The shell explains why a program cannot start, and runs a script without `#!`.
                self._may_be_plain = False
        return os.posix_spawnp(argv[0], argv, env, **options)

    def _limit(self, argv: list[str], env: dict[str, str], cpu_s: float) -> list[str]:
        """Returns a command in which a shell limits its own CPU time first. In a sandbox, no process can set the limits
        of another one, and a fork of this worker would triple the time of a start. Raises OSError."""
        limit = format_cpu_limit(cpu_s)
        if self.run == 'shell':
            # The limit is in the first line, so that errors keep their line numbers.
            return [*argv[:2], limit + argv[2], *argv[3:]]
        check_executable(argv[0], env)
        return ['/bin/sh', '-c', limit + 'exec "$@"', 'das', *argv]


def check_executable(name: str, env: dict[str, str]) -> None:
    """Raises the OSError of a program that is missing or not executable. A shell would only report an exit code."""
    paths = [name] if '/' in name else [os.path.join(folder, name) for folder in os.get_exec_path(env)]
    if not any(os.access(path, os.X_OK) and os.path.isfile(path) for path in paths):
        code = errno.EACCES if any(map(os.path.exists, paths)) else errno.ENOENT
        raise OSError(code, os.strerror(code))


def explain_noexec(bundle: str | None) -> str | None:
    """Returns a hint if the working directory or the folder of the bundle is on a disk that runs no programs."""
    with contextlib.suppress(OSError):
        if any(os.statvfs(folder).f_flag & os.ST_NOEXEC for folder in ('.', bundle or '.')):
            return 'the disk of the node is mounted with noexec; start the node with DAS_SCRATCH and DAS_CODE_CACHE on another disk'
    return None


def find_working_folder(inherited: str) -> str:
    """Returns the value that a shell gives PWD. The shell keeps a path through links if it leads to the right folder."""
    real = os.getcwd()
    is_valid = inherited == real or (os.path.isabs(inherited) and os.path.realpath(inherited) == real)
    return inherited if is_valid else real


def find_shell() -> str:
    """Returns the path of the shell. Prefers bash, because /bin/sh often lacks `set -o pipefail`."""
    return next((path for path in BASH_PATHS if os.access(path, os.X_OK)), '/bin/sh')


def locate(head: CommandHead) -> str:
    """Returns the path of a program. Without a sandbox, it runs from its own file, so that it finds the files next to it."""
    folder = find_code_folder(head)
    return os.path.join(folder, head['filename']) if folder else keep(head['text'], head['filename'])


def keep(text: str, filename: str) -> str:
    """Writes the program to an executable file and returns its path."""
    os.makedirs(FOLDER, mode=0o700, exist_ok=True)
    path = os.path.join(FOLDER, os.path.basename(filename) or 'program')
    with open(path, 'w', encoding='utf-8', newline='') as file:
        file.write(text)
    os.chmod(path, 0o700)
    # The user account of the worker possibly cannot access the folder by its absolute path.
    whole = os.path.join(os.getcwd(), path)
    return whole if os.access(whole, os.X_OK) else '/proc/self/cwd/' + path


def environment(head: CommandHead) -> dict[str, str]:
    """Returns the environment of the command. It contains the worker's own variables, and variables that describe the
    job."""
    env = {**os.environ, 'DAS_JOB': head['job'], 'DAS_NODE': head['node']}
    params = parse_typed(head['exactParams']) if 'exactParams' in head else head['params']
    for name, value in params.items():
        text = value if isinstance(value, str) else format_typed(value)
        if VARIABLE.match(name) and '\0' not in text:
            env['DAS_PARAM_' + name] = text
    return env


def part_environment(head: PartHead) -> dict[str, str]:
    traceparent = {'TRACEPARENT': head['traceparent']} if 'traceparent' in head else {}
    return {
        'DAS_PART': head['part'],
        'DAS_ATTEMPT': str(head['attempt']),
        'DAS_IS_REPEAT': '1' if head.get('isRepeat') else '0',
        **traceparent,
    }


def check(text: str) -> tuple[int, str] | None:
    """Checks shell text with the option -n, without running it. Returns (line, message), or None if it is valid."""
    import subprocess

    try:
        checked = subprocess.run(
            [find_shell(), '-n', '-c', text], capture_output=True, text=True, errors='replace', timeout=10
        )
    except OSError as fault:
        if fault.errno != errno.E2BIG:
            raise
        return 1, 'the command is too long after its placeholders are replaced; send it as a file'
    if checked.returncode == 0:
        return None
    words = checked.stderr.strip().splitlines()
    last = words[0] if words else 'cannot be read'
    line = re.search(r'(?:line )?(\d+): ', last)
    return (int(line[1]) if line else 1), re.sub(r'^.*?: (?:line )?\d+: ', '', last)
