"""Notices that a command has lacked a program, on a host that uses its own. `jq . a | wc -l` would print 0 and succeed."""

from __future__ import annotations

import os
import re

# Bash calls this function instead of printing its message, which can be translated or redirected.
HANDLER = """() { printf %s "$1" >|"$DAS_WORKER_FOLDER/missing/$PARALLEL_JOBSLOT"
printf '%s: %s: command not found\\n' "$0" "$1" >&2; return 127; }"""
# The messages of the shells, of the programs that start others, and of the dynamic loader.
MESSAGES = rb"""(?mx) ^(?:
      (?: [^:\n]+:\ (?:line\ )?\d+ | (?:\S*/)?(?:ba|da|a|k)?sh ):\ (?:exec:\ |eval:\ )?([^:\n]+):\ (?:
        (?:command\ )?not\ found | cannot\ execute.* | .*bad\ interpreter.* | Exec\ format\ error )
    | [^:\n]+:\ line\ \d+:\ (/\S*bin/[^:\n]+):\ No\ such\ file\ or\ directory
    | [^:\n]+:\d+:\ command\ not\ found:\ (.+)
    | (?: \S*env: | xargs: | nice: | \w+:\ failed\ to\ run\ command )\ ([^:\n]+):\ No\ such\ file\ or\ directory
    | [^:\n]+:\ error\ while\ loading\ shared\ libraries:\ ([^:\n]+):.*
)$"""
LINE_BYTES_MAX = 1024


def create_mark_folder() -> str:
    """Creates the folder into which the handler writes, and returns its path. Raises OSError."""
    folder = os.path.join(os.environ['DAS_WORKER_FOLDER'], 'missing')
    os.makedirs(folder, 0o700, exist_ok=True)
    return folder


class MissingPrograms:
    """Watches one run of a command. `env`: its variables, to which this adds the handler."""

    def __init__(self, env: dict[str, str]) -> None:
        env['BASH_FUNC_command_not_found_handle%%'] = HANDLER
        self._mark = '%s/missing/%s' % (env['DAS_WORKER_FOLDER'], env['PARALLEL_JOBSLOT'])
        self._line = b''
        self._name: bytes | None = None

    def hear(self, piece: bytes) -> None:
        """Receives standard error."""
        lines, _, rest = (self._line + piece).rpartition(b'\n')
        self._line = rest[-LINE_BYTES_MAX:]
        if self._name is None and (found := re.search(MESSAGES, lines)):
            self._name = next(filter(None, found.groups()))

    def find_name(self) -> str | None:
        """Returns a program that was missing so far. Must be called when the run has ended, because it deletes the mark."""
        if os.path.exists(self._mark):
            with open(self._mark, 'rb') as mark:
                self._name = mark.read(LINE_BYTES_MAX) or b'a program'
            os.unlink(self._mark)
        return None if self._name is None else self._name.decode('utf-8', 'replace')
