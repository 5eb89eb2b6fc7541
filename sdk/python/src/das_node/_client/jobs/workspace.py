"""The proof of a job that runs in place: a private file that shows the nodes of this user who wants the job.

libs/workspace/src/proofs defines the format. The key and the variables are only in this file.
"""

from __future__ import annotations

import json
import os
import re
import shutil
from collections.abc import Iterable, Mapping
from contextlib import suppress
from hashlib import sha256
from pathlib import Path
from typing import Any

from .grants import store_texts

KEY_HEADER = 'Das-Workspace-Key'
PROOF_FOLDER = Path('.local/state/das/workspaces')
# The fields that remain when a job has ended.
NOTE_FIELDS = ('cluster', 'user', 'job', 'folder', 'codeFolder', 'code', 'params', 'grants', 'resumable')

# The proofs of the sessions that are open, with the process that has written each.
_session_proofs: dict[Proof, int] = {}


def find_proof_folder() -> Path:
    """Returns the folder in which the nodes of this user look for proofs."""
    return Path(os.path.abspath(os.environ.get('HOME') or Path.home()), PROOF_FOLDER)


def create_private_folder(folder: Path) -> None:
    """Creates a folder below the folder of the proofs. Raises `OSError`."""
    for path in (*reversed(folder.parents), folder):
        if not path.is_dir():
            # The outer folders can also contain the homes of clusters, which the workers of root must reach.
            path.mkdir(0o711 if path in find_proof_folder().parents else 0o700, exist_ok=True)


class Proof:
    """The file of one job. The constructor draws a key and stores the file. All methods raise `OSError`."""

    def __init__(self, folder: Path, fields: Mapping[str, Any], *, is_session: bool) -> None:
        key = os.urandom(32).hex()
        self.headers = {KEY_HEADER: key}
        self.path = folder / sha256(key.encode()).hexdigest()
        self._fields = {**fields, 'key': key}
        create_private_folder(folder / 'ended')
        if is_session:
            _session_proofs[self] = os.getpid()
        _store(self.path, self._fields)

    @property
    def home(self) -> Path:
        """The folder of the user, below which the proof is."""
        return self.path.parents[len(PROOF_FOLDER.parts)]

    def grant(self, texts: Iterable[str]) -> None:
        """Permits other machines to use the paths that items name. Must be called before the items are sent."""
        # Without its grant, an item runs in place.
        with suppress(OSError):
            store_texts(_get_grants(self.path) / 'items', texts, self._fields['folder'], self.home)

    def bind(self, job: str) -> None:
        """Adds the job that the cluster has accepted. From now on, the proof is valid for no other job."""
        _store(self.path, {**self._fields, 'job': job})

    def remove(self) -> None:
        """Deletes the proof without keeping a note."""
        _session_proofs.pop(self, None)
        remove_workspace(self.path)


def read_note(path: Path) -> dict[str, Any] | None:
    """Returns a proof without its key and variables. Returns None if it is missing, damaged or not private."""
    with suppress(OSError, ValueError, TypeError):
        with open(os.open(path, os.O_RDONLY | os.O_NOFOLLOW | os.O_NONBLOCK), 'rb') as file:
            status = os.fstat(file.fileno())
            if status.st_uid == os.getuid() and not status.st_mode & 0o077:
                proof = json.load(file)
                return {name: proof[name] for name in NOTE_FIELDS if name in proof}
    return None


def end_proof(folder: Path, workspace: str, job: str) -> None:
    """Replaces the proof of a job that has ended with its note. Does nothing if this user has no proof of that job."""
    note = read_note(folder / workspace) if _is_id(workspace) else None
    if note is not None and note.get('job') == job:
        # Another process can do the same at this moment, and take the temporary file.
        with suppress(FileNotFoundError):
            _store(folder / 'ended' / workspace, note)
        remove_proof(folder / workspace)


def remove_proof(path: Path) -> None:
    """Deletes a proof, and the temporary file of a client that was killed while it wrote."""
    for file in (path, path.with_suffix('.new')):
        file.unlink(missing_ok=True)


def remove_workspace(path: Path) -> None:
    """Deletes a proof with its grants and its journals."""
    remove_proof(path)
    for folder in (_get_grants(path), _get_grants(path).with_suffix('.journals')):
        shutil.rmtree(folder, ignore_errors=True)


def remove_session_proofs() -> None:
    """Deletes the proofs that this process still has at its exit. The child of a `fork` keeps the proofs of its parent."""
    for proof, process in _session_proofs.copy().items():
        if process == os.getpid():
            proof.remove()


def list_proofs(folder: Path) -> list[tuple[float, Path]]:
    """Returns the proofs with the time at which each was last written or checked, the oldest first."""
    found = []
    for path in folder.glob('*'):
        with suppress(FileNotFoundError):
            if _is_id(path.name):
                found.append((path.stat().st_mtime, path))
    return sorted(found)


def _get_grants(proof: Path) -> Path:
    return proof.parent / 'ended' / f'{proof.name}.grants'


def _is_id(name: str) -> bool:
    return re.fullmatch('[0-9a-f]{64}', name) is not None


def _store(path: Path, content: Mapping[str, Any]) -> None:
    """A reader gets either the old or the new content. The file survives a power cut, as its job does."""
    data, temporary = json.dumps(content, allow_nan=False).encode(), path.with_suffix('.new')
    with open(os.open(temporary, os.O_WRONLY | os.O_CREAT | os.O_NOFOLLOW, 0o600), 'wb') as file:
        file.write(data)
        file.truncate()
        file.flush()
        os.fsync(file.fileno())
    os.replace(temporary, path)
    folder = os.open(path.parent, os.O_RDONLY)
    try:
        os.fsync(folder)
    finally:
        os.close(folder)
