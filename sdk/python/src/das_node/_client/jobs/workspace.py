"""Workspace jobs. They run with the folder, the interpreter, the variables and the rights of this process."""

from __future__ import annotations

import json
import os
import shutil
from collections.abc import Container, Iterable, Mapping, Sequence
from hashlib import sha256
from pathlib import Path
from types import CodeType
from typing import Any

from das_node._client.api.connection import Connection
from das_node._client.api.models import Node, to_error
from das_node._transfer.bundle import ENTRY, ORIGINS, Bundle, to_frozen_name
from das_node._transfer.handles import describe_key
from das_node._transfer.internals import list_interpreter_flags
from das_node._transfer.modules import Project
from das_node._transfer.sources import read_source
from das_node.errors import DasError, Refused

from .manifests import Manifest
from .notes import show_note
from .options import merge_options
from .process_context import ProcessContext, describe_process_context, read_process_context
from .sent_variables import select_values
from .submission import Accepted, Part, attach_bundle, get_trace_headers, read_script, submit_job

ENTRY_TEXT = b"""from das_node._worker.batches import run_input
from das_node._worker.imports import install_finder

install_finder()


def map(item):
    return run_input(item)
"""


class WorkspaceMode:
    """The `Mode` for workspace jobs. The variables go only into the manifest, and never into a request."""

    def __init__(self, connection: Connection, options: Mapping[str, Any], include: Sequence[Path]) -> None:
        self._connection = connection
        self._options = dict(options)
        self.hosts: Container[str] = options.get('hosts') or ()
        self.variables: Mapping[str, str] = select_values(self._options.pop('env', {}))
        if not all(isinstance(text, str) for pair in self.variables.items() for text in pair):
            raise TypeError('the names and values of env= must be strings')
        self._grants = {
            'include': list(map(str, include)),
            'variables': list(self.variables),
            'hasOnlyNamedVariables': 'env' in options,
        }
        self._project = Project('auto', _arrange)
        self._known: ProcessContext | None = None

    def capture(self) -> ProcessContext:
        known = self._known = read_process_context(self._known)
        return known

    def select_nodes(self, nodes: Sequence[Node]) -> Sequence[Node]:
        return nodes

    def check_nodes(self, nodes: Sequence[Node]) -> None:
        """Only a node itself can find out whether it sees the files of this process."""

    def get_bundle(self, code: Iterable[CodeType]) -> Bundle:
        return self._project.get_bundle(code)

    def submit_session(
        self, spec: Mapping[str, Any], bundle: Bundle, process_context: ProcessContext | None, trace: Mapping[str, str]
    ) -> Accepted:
        fields = describe_process_context(process_context or self.capture(), {**self.variables, **describe_key()})
        fields['code'] = {'language': 'python', 'filename': ENTRY, 'digest': bundle.digest}
        fields['interpreterFlags'] = list_interpreter_flags()
        code, parts = attach_bundle(self._connection, bundle)
        whole = {**merge_options(spec, self._options), 'code': code}
        return self._submit(whole, parts, fields, trace, (), is_session=True)

    def submit_script(
        self, spec: Mapping[str, Any], script: Path, entry: str | None, parts: Sequence[Part], texts: Iterable[str] = ()
    ) -> Accepted:
        folder, filename, language, text = read_script(script, entry)
        fields = describe_process_context(self.capture(), self.variables)
        fields['code'] = {'language': language, 'filename': filename, 'digest': sha256(text.encode()).hexdigest()}
        fields['codeFolder'] = str(folder)
        if language == 'python':
            fields['modulePath'].insert(0, str(folder))
        else:
            fields['interpreter'] = _find_node(fields['variables'].get('PATH'))
            del fields['modulePath']
        whole = {**self._options, **spec, 'code': {'language': language, 'filename': filename, 'text': text}}
        return self._submit(whole, parts, fields, get_trace_headers(), texts, is_session=False)

    def _submit(
        self,
        spec: dict[str, Any],
        parts: Sequence[Part],
        fields: Mapping[str, Any],
        trace: Mapping[str, str],
        texts: Iterable[str],
        *,
        is_session: bool,
    ) -> Accepted:
        connection = self._connection
        defaults = connection.call('GET', '/v1/job-defaults')
        owner = {name: defaults[name] for name in ('cluster', 'database', 'user') if name in defaults}
        if own_nodes := list(connection.endpoint.own_nodes[:64]):
            spec = {**spec, 'ownNodes': own_nodes}
        content = {**fields, **owner, 'params': spec.get('params', {}), 'grants': self._grants}
        manifest = Manifest(connection.endpoint, content, _describe_program(spec), is_session=is_session)
        try:
            if manifest.note is not None:
                show_note(connection, manifest.note)
            if manifest.stays_local:
                spec = {**spec, 'staysLocal': True}
            manifest.grant(texts)
            view = submit_job(connection, spec, fields['folder'], parts, {**trace, **manifest.headers})
            manifest.bind(view['id'])
        except BaseException as error:
            manifest.remove()
            if isinstance(error, Refused) and error.code == 'WORKSPACE_UNAVAILABLE':
                raise to_error({'code': error.code, 'message': error.args[0]}) from None
            raise
        return Accepted(view, manifest)


def _describe_program(spec: Mapping[str, Any]) -> dict[str, Any]:
    """Returns the facts from which `das` decides whether a job may leave this machine (ADR 29)."""
    return {'pid': os.getpid(), **{name: spec[name] for name in ('placement', 'hosts') if spec.get(name)}}


def _arrange(files: Mapping[str, Path]) -> tuple[bytes, dict[str, bytes]]:
    sources = {name: path for name, path in files.items() if name.endswith('.py')}
    origins = json.dumps({name: os.path.abspath(path) for name, path in sorted(sources.items())}).encode()
    return ENTRY_TEXT, {
        ORIGINS: origins,
        **{to_frozen_name(name): read_source(name, path) for name, path in sources.items()},
    }


def _find_node(search_path: str | None) -> str:
    program = shutil.which('node', path=search_path)
    if program is None:
        raise DasError('the script needs `node`, which is not on the PATH', hint='install it, or use sandbox=True')
    return os.path.abspath(program)
