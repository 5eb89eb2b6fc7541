"""Jobs in a sandbox. They have only what the client sends, and the packages of the nodes."""

from __future__ import annotations

import json
import os
import re
import sys
from collections.abc import Container, Iterable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from types import CodeType
from typing import Any

from das_node._client.api.connection import Connection
from das_node._client.api.models import Node
from das_node._transfer.bundle import VERSIONS, Bundle, list_versions
from das_node._transfer.modules import Modules, Project, list_files, list_included
from das_node._transfer.private_files import is_environment_name, refuse_private, select_private
from das_node._transfer.sources import read_source
from das_node.errors import NoPython, Refused, warn

from .options import merge_options
from .process_context import ProcessContext, read_variable_names
from .sent_variables import describe_withheld, select_values
from .submission import Accepted, Part, attach_bundle, get_trace_headers, is_archive, submit_job
from .surroundings import describe_surroundings

PYTHON = '%d.%d' % sys.version_info[:2]
INSTALLED = re.compile(r'(^|/)(node_modules|site-packages)/')
ENTRY_TEXT = b"""from das_node._worker.batches import run_input
from das_node._worker.imports import create_guard

guard = create_guard()


def map(item):
    return run_input(item, guard)
"""


class Sandbox:
    """The `Mode` for a sandbox."""

    def __init__(
        self, connection: Connection, options: Mapping[str, Any], include: Sequence[Path], modules: Modules
    ) -> None:
        self._connection = connection
        self.hosts: Container[str] = options.get('hosts') or ()
        self._env: Mapping[str, str | None] = options.get('env', {})
        self.variables: Mapping[str, str] = select_values(self._env)
        self._options = {**options, 'env': self.variables} if 'env' in options else options
        self._known: ProcessContext | None = None
        self._include = include
        self._folder = Path.cwd()
        self._project = Project(modules, _arrange, self._list_included)

    def _list_included(self) -> dict[str, Path]:
        return list_included(self._include, self._folder)

    def _find_folder(self) -> str:
        """Returns the folder of a new job. The job needs no folder, so the current one may be deleted."""
        try:
            return os.getcwd()
        except FileNotFoundError:
            return str(self._folder)

    def capture(self) -> ProcessContext:
        known = self._known = read_variable_names(self._known)
        return known

    def _describe_caller(self, process_context: ProcessContext | None = None) -> dict[str, dict[str, str]]:
        """Returns the field `surroundings` of a submission."""
        own = describe_surroundings().get('surroundings', {})
        names = map(os.fsdecode, (process_context or self.capture()).variables)
        values = {name: value for name, value in own.items() if self._env.get(name, '') is not None}
        values.update(describe_withheld(names, self._env, self._include))
        return {'surroundings': values} if values else {}

    def select_nodes(self, nodes: Sequence[Node]) -> Sequence[Node]:
        return nodes if 'venv' in self._options else _list_fitting(nodes, PYTHON)

    def check_nodes(self, nodes: Sequence[Node]) -> None:
        if 'venv' in self._options:
            return
        fitting = _list_fitting(nodes, PYTHON)
        if not fitting:
            raise _explain_no_python(nodes, PYTHON)
        for node in nodes:
            if node.get('isReserved') and node['name'] in self.hosts and 'python' in node and node not in fitting:
                warn(_explain_other_python(node))

    def get_bundle(self, code: Iterable[CodeType]) -> Bundle:
        return self._project.get_bundle(code, _describe_versions)

    def submit_session(
        self, spec: Mapping[str, Any], bundle: Bundle, process_context: ProcessContext | None, trace: Mapping[str, str]
    ) -> Accepted:
        code, parts = attach_bundle(self._connection, bundle)
        caller = self._describe_caller(process_context)
        whole = {'python': PYTHON, **caller, **merge_options(spec, self._options), 'code': code}
        try:
            return Accepted(submit_job(self._connection, whole, self._find_folder(), parts, trace))
        except Refused as error:
            if error.code != 'PYTHON_UNAVAILABLE':
                raise
            hint = f'use venv=… with an environment of Python {PYTHON}'
            raise NoPython(error.args[0], hint=hint, problem=error.problem) from None

    def submit_script(
        self, spec: Mapping[str, Any], script: Path, entry: str | None, parts: Sequence[Part], texts: Iterable[str] = ()
    ) -> Accepted:
        code, code_parts = self._attach_script(script, entry)
        whole = {**self._describe_caller(), **self._options, **spec, 'code': code}
        return Accepted(
            submit_job(self._connection, whole, self._find_folder(), [*code_parts, *parts], get_trace_headers())
        )

    def _attach_script(self, script: Path, entry: str | None) -> tuple[dict[str, str], list[Part]]:
        if script.is_dir():
            files = {**_list_folder(script, self._include), **list_included(self._include, script)}
        elif not self._include:
            if is_archive(script):
                _check_archive(script)
            return {'entry': entry} if entry else {}, [('code', script.name, [script.read_bytes()])]
        elif is_archive(script):
            raise ValueError(f'include= cannot add files to the archive {script}. Put them into the archive')
        else:
            files, entry = {script.name: script, **list_included(self._include, script.parent)}, script.name
        return attach_bundle(self._connection, Bundle({name: path.read_bytes() for name, path in files.items()}, entry))


def _arrange(files: Mapping[str, Path]) -> tuple[bytes, dict[str, bytes]]:
    return ENTRY_TEXT, {name: read_source(name, path) for name, path in files.items()}


def _describe_versions() -> dict[str, bytes]:
    return {VERSIONS: json.dumps(list_versions()).encode()}


def _list_folder(folder: Path, include: Sequence[Path]) -> dict[str, Path]:
    """Raises `ValueError` instead of listing a file that `das run` would not send."""
    if os.path.exists(folder / '.dasignore'):
        raise ValueError(f'{folder} has a .dasignore, which only `das run` applies; use that, or pass an archive')
    files = {name.partition('/')[2]: path for name, path in list_files(folder, with_data=True)}
    for path in files.values():
        if not path.resolve().is_relative_to(folder.resolve()):
            raise ValueError(f'the link {path} points outside the folder; replace it with a copy, or remove it')
    refuse_private(select_private(files.values(), folder), include)
    return files


def _check_archive(archive: Path) -> None:
    """Raises `ValueError` if an archive contains an environment file. The cluster reports a damaged archive."""
    import tarfile
    import zipfile

    names: list[str] = []
    with suppress(tarfile.TarError, zipfile.BadZipFile, EOFError):
        if zipfile.is_zipfile(archive) and not tarfile.is_tarfile(archive):
            with zipfile.ZipFile(archive) as zipped:
                names += zipped.namelist()
        else:
            with tarfile.open(archive) as tar:
                names.extend(entry.name for entry in tar if not entry.isdir())
    for name in names:
        if is_environment_name(name.rpartition('/')[2]) and not INSTALLED.search(name):
            raise ValueError(
                f'{archive} contains the environment file {name}. Remove it, and pass its variables in env='
            )


def _list_fitting(nodes: Sequence[Node], version: str) -> list[Node]:
    """Returns the nodes whose own interpreter has a version such as `3.11`."""
    return [node for node in nodes if f'{node.get("python")}.'.startswith(f'{version}.')]


def _explain_other_python(host: Node) -> str:
    """Returns the warning for an SSH host with another minor version, which cannot run the bytecode of this one."""
    theirs = '.'.join(host['python'].split('.')[:2])
    return (
        f'{host["name"]} has Python {theirs}, so it runs no calls. Run this program with Python {theirs}. '
        f"Or install Python {PYTHON} in a FOLDER there, and export DAS_SSH_SETUP='PATH=FOLDER/bin:$PATH'"
    )


def _explain_no_python(nodes: Sequence[Node], version: str) -> NoPython:
    """Returns the error for a cluster in which no node has this version."""
    versions = sorted({'.'.join(node['python'].split('.')[:2]) for node in nodes if 'python' in node})
    theirs = ' or '.join(versions)
    hint = f'use venv=… or run this with {theirs}' if versions else 'run `das doctor` on a node'
    return NoPython(f'this is Python {version}, the nodes have {theirs or "none"}', hint=hint)
