"""Deletes folders that a script has changed."""

from __future__ import annotations

import contextlib
import os
import stat

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator

FOLDER_FLAGS = os.O_RDONLY | os.O_DIRECTORY | os.O_NOFOLLOW | os.O_CLOEXEC


def remove_folder(path: str) -> bool:
    """Deletes a file or a folder as far as possible, and follows no link. Returns whether it is gone.
    A script can nest folders deeper than a path, the stack or the number of open files permits. So this function never
    descends: it moves the subfolders of each subfolder to the top, where they are deleted in turn."""
    with contextlib.suppress(OSError):
        if not stat.S_ISDIR(os.lstat(path).st_mode):
            os.unlink(path)
        else:
            with open_folder(path, None) as top:
                names = move_folders_up(top, top)
                while names:
                    names += remove_subfolder(names.pop(), top)
            os.rmdir(path)
    return not os.path.lexists(path)


def remove_subfolder(name: str, top: int) -> list[str]:
    """Deletes one folder in `top`. Returns the names that its subfolders now have in `top`."""
    moved = []
    with contextlib.suppress(OSError):
        with open_folder(name, top) as folder:
            moved = move_folders_up(folder, top)
        os.rmdir(name, dir_fd=top)
    return moved


def move_folders_up(folder: int, top: int) -> list[str]:
    """Deletes the files in `folder`, and moves its subfolders to `top`. Returns their names there."""
    moved = []
    with os.scandir(folder) as entries:
        for entry in entries:
            with contextlib.suppress(OSError):
                if not entry.is_dir(follow_symlinks=False):
                    os.unlink(entry.name, dir_fd=folder)
                elif folder == top:
                    moved.append(entry.name)
                else:
                    name = os.urandom(12).hex()
                    make_writable(entry.name, folder)
                    os.rename(entry.name, name, src_dir_fd=folder, dst_dir_fd=top)
                    moved.append(name)
    return moved


@contextlib.contextmanager
def open_folder(name: str, parent: int | None) -> Iterator[int]:
    make_writable(name, parent)
    handle = os.open(name, FOLDER_FLAGS, dir_fd=parent)
    try:
        yield handle
    finally:
        os.close(handle)


def make_writable(name: str, parent: int | None) -> None:
    """Only root can empty or move a read-only folder. Root skips this step, because `chmod` follows links."""
    if os.getuid() != 0:
        os.chmod(name, 0o700, dir_fd=parent)
