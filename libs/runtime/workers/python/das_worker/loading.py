"""Loads the code of a job, which is a script or a command."""

from __future__ import annotations

import os

from . import failures
from .command import Command
from .output_folder import link_files
from .script import Script

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing_extensions import TypeGuard

    from das_sandbox.json_types import JsonObject

    from .heads import CommandHead, ScriptHead
    from .state import State


class UnreachableError(Exception):
    """The user account of the worker cannot access a folder of the job."""

    def __str__(self) -> str:
        return 'the script user (%d) cannot access %s' % (os.getuid(), self.args[0])


def is_command(head: ScriptHead) -> TypeGuard[CommandHead]:
    return 'command' in head


def load(head: ScriptHead, state: State) -> tuple[Script | Command, None] | tuple[None, JsonObject]:
    """Loads the code of a job. Returns the script and None, or None and the failure of the import."""
    try:
        for folder in (head.get('folder'), head.get('files'), head.get('output')):
            if folder and not os.access(folder, os.R_OK | os.X_OK):
                raise UnreachableError(folder)
        link_files(head.get('folder'), '.')
        if is_command(head):
            return Command(head, state), None
        return Script(head, state), None
    except BaseException as thrown:
        failure = failures.describe(thrown)
        failure['message'] = 'the script cannot be imported: ' + failure['message']
        if isinstance(thrown, UnreachableError):
            failure['hint'] = 'set DAS_CODE_CACHE and DAS_SCRATCH to folders that every user of this node can access'
        return None, failure
