"""The working directory of calls in a sandbox. A file in it would vanish with the worker, although its call has succeeded."""

from __future__ import annotations

import os

from das_node._transfer.bundle import BUNDLE_FOLDER, VERSIONS

IS_SANDBOX = os.path.exists(os.path.join(BUNDLE_FOLDER, VERSIONS))
FOLDER = '.das-read-only'


def enter_read_only_folder() -> None:
    """Changes to a folder with links to the same files. The first folder stays writable, because it is also `HOME`."""
    if not IS_SANDBOX:
        return
    names = os.listdir()
    os.mkdir(FOLDER)
    for name in names:
        os.symlink(os.path.join(os.pardir, name), os.path.join(FOLDER, name))
    os.chmod(FOLDER, 0o500)
    os.chdir(FOLDER)
