"""The files of a job, with the digest under which the cluster stores them."""

from __future__ import annotations

import io
from collections.abc import Mapping
from hashlib import sha3_256, sha256


class Bundle:
    """Files by their relative path. `entry` is the script among them."""

    def __init__(self, files: Mapping[str, bytes], entry: str | None) -> None:
        self.files = dict(sorted(files.items()))
        self.entry = entry
        lines = (f'- {sha256(data).hexdigest()} {len(data)} {path}\n' for path, data in self.files.items())
        self.digest = sha3_256(f'das-bundle-1\n{"".join(lines)}'.encode()).hexdigest()

    def extend(self, newer: Bundle) -> Bundle:
        """Returns this bundle with the further files of a newer one. The files `das_*` describe all others."""
        if newer is self or newer.files.keys() <= self.files.keys():
            return self
        own = {path: data for path, data in self.files.items() if not path.startswith('das_')}
        return Bundle({**newer.files, **own}, self.entry)

    def pack(self) -> bytes:
        """Returns a zip archive of the files."""
        import zipfile

        file = io.BytesIO()
        with zipfile.ZipFile(file, 'w') as archive:
            for path, data in self.files.items():
                archive.writestr(zipfile.ZipInfo(path), data)
        return file.getvalue()
