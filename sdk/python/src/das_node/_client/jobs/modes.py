"""The two ways in which a job runs: in the workspace, as if this process ran it, or in a sandbox. The choice is made once."""

from __future__ import annotations

import os
import sys
from collections.abc import Container, Iterable, Mapping, Sequence
from pathlib import Path
from types import CodeType
from typing import Any, Protocol

from das_node._client.api.connection import Connection
from das_node._client.api.discovery import connect_hosts
from das_node._client.api.models import Node
from das_node._transfer.bundle import Bundle
from das_node.errors import Refused

from .options import to_job_options
from .process_context import ProcessContext
from .sandbox import Sandbox
from .sent_variables import select_all
from .submission import Accepted, Part
from .workspace import WorkspaceMode

# The keywords that have no meaning for a workspace job, with the reasons.
SANDBOX_KEYWORDS = {
    'modules': 'calls import all that this process can import',
    'venv': 'calls use the interpreter of this process',
    'network': 'calls always have the network',
}


class Mode(Protocol):
    """Creates the jobs of a `Cluster`. `spec` has the fields of a submission that do not depend on the mode.

    `texts` are those of the items that can name paths.
    """

    # The nodes that the keyword `hosts` names.
    hosts: Container[str]
    # The names and values of the keyword `env`.
    variables: Mapping[str, str]

    def capture(self) -> ProcessContext | None:
        """Returns what a call inherits if it is made now. It is the same object while nothing changes."""

    def select_nodes(self, nodes: Sequence[Node]) -> Sequence[Node]:
        """Returns the nodes that may be able to run calls."""

    def check_nodes(self, nodes: Sequence[Node]) -> None:
        """Raises `NoPython` if it is certain that none of the nodes can run calls."""

    def get_bundle(self, code: Iterable[CodeType]) -> Bundle:
        """Returns the files of a session for calls with this code."""

    def submit_session(
        self, spec: Mapping[str, Any], bundle: Bundle, process_context: ProcessContext | None, trace: Mapping[str, str]
    ) -> Accepted:
        """Creates the job of a session."""

    def submit_script(
        self, spec: Mapping[str, Any], script: Path, entry: str | None, parts: Sequence[Part], texts: Iterable[str] = ()
    ) -> Accepted:
        """Creates a job from a file, or from the file `entry` of a folder. `parts` has the items."""


def select_mode(connection: Connection, keywords: Mapping[str, Any]) -> Mode:
    """Returns the mode for the keywords of `Cluster`. Raises `ValueError` if one of them does not fit that mode."""
    given = {name: value for name, value in keywords.items() if value is not None}
    if 'hosts' in given:
        given['hosts'] = connect_hosts(connection.endpoint, given['hosts'])
        connection.forget_nodes()
    is_sandbox = _wants_sandbox(connection, given.pop('sandbox', None))
    for name in () if is_sandbox else SANDBOX_KEYWORDS:
        if name in given:
            raise ValueError(f'{name}= needs sandbox=True. Without it, {SANDBOX_KEYWORDS[name]}')
    modules = given.pop('modules', 'auto')
    if given.get('env') == 'all':
        given['env'] = select_all(os.environ, connection.endpoint.token)
    options = to_job_options(given)
    include = [Path(path) for path in options.pop('include', ())]
    for path in include if is_sandbox else ():
        if not os.path.exists(path):
            raise FileNotFoundError(f'include= names {path}, which does not exist')
    return Sandbox(connection, options, include, modules) if is_sandbox else WorkspaceMode(connection, options, include)


def _wants_sandbox(connection: Connection, given: bool | None) -> bool:
    if sys.platform != 'linux':
        if given is False:
            raise ValueError('sandbox=False needs Linux. Omit it, and calls run in a sandbox')
        return True
    if given is not None:
        return given
    try:
        return bool(connection.call('GET', '/v1/job-defaults')['sandbox'])
    except Refused as error:
        # A token that may not submit jobs can still read them.
        if error.code != 'SCOPE_MISSING':
            raise
        return True
