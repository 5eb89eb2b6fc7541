"""Writes staged bytes into existing files.

The staged file of a write has the new bytes of all ranges, then their old bytes, and then reserved space. The staged
file of an append has the new bytes, and then reserved space. Just before the append, its offset replaces that space."""

from __future__ import annotations

import mmap
import os
from collections.abc import Iterator

from .paths import Changed, Json, apply_settings, is_inode, is_unchanged, open_entry, suppress_unsupported

CHUNK_BYTES = 1024 * 1024
# Less than a block would not reserve the block that the last byte needs.
RESERVE_BYTES_MIN = 8192
MARK_BYTES = 48


def list_chunks(ranges: list[list[int]]) -> Iterator[tuple[int, int, int]]:
    """Yields the offset in the file, the offset in the staged file, and the size."""
    position = 0
    for start, size in ranges:
        for done in range(0, size, CHUNK_BYTES):
            yield start + done, position + done, min(CHUNK_BYTES, size - done)
        position += size


def write_fully(handle: int, data: bytes, offset: int) -> None:
    while data:
        written = os.pwrite(handle, data, offset)
        data, offset = data[written:], offset + written


def prepare(staged: int, change: Json) -> None:
    """Saves the bytes that a write will overwrite, and reserves the space that the file will need."""
    data_bytes, kept = change['dataBytes'], change.get('keptBytes', 0)
    # This fails if the file system cannot hold a file of that size.
    os.ftruncate(staged, max(data_bytes, change.get('bytes', 0)))
    os.ftruncate(staged, data_bytes)
    if kept > 0:
        with open_entry(change['origin'], os.O_RDONLY) as file:
            for offset, position, size in list_chunks(change['ranges']):
                write_fully(staged, os.pread(file, max(0, min(size, kept - offset)), offset), data_bytes + position)
    size = data_bytes + RESERVE_BYTES_MIN
    os.ftruncate(staged, 2 * data_bytes + size)
    with suppress_unsupported():
        os.posix_fallocate(staged, 2 * data_bytes, size)


def write(staged: int, step: Json, is_resumed: bool) -> None:
    data_bytes = sum(size for _, size in step['ranges'])
    os.ftruncate(staged, 2 * data_bytes)
    with open_entry(step['path'], os.O_RDWR if is_resumed else os.O_WRONLY) as file:
        found = os.fstat(file)
        if is_unchanged(found, step['old']):
            if step['keptBytes'] < found.st_size:
                os.ftruncate(file, step['keptBytes'])
        elif not (is_resumed and is_inode(found, step['old']) and is_partly_written(file, staged, step, data_bytes)):
            raise Changed
        for offset, position, size in list_chunks(step['ranges']):
            write_fully(file, os.pread(staged, size, position), offset)
        os.ftruncate(file, step['bytes'])
        apply_settings(file, step['set'])
        os.fsync(file)


def is_partly_written(file: int, staged: int, step: Json, data_bytes: int) -> bool:
    """Returns whether each range has new bytes, and then old ones. So the rest of the write destroys no later edit."""
    if not step['keptBytes'] <= os.fstat(file).st_size <= step['bytes']:
        return False
    for offset, position, size in list_chunks(step['ranges']):
        found, new = os.pread(file, size, offset), os.pread(staged, size, position)
        old = os.pread(staged, max(0, min(size, step['keptBytes'] - offset)), data_bytes + position)
        same = size if found == new else count_common_bytes(found, new)
        if found[same:] != old[same:]:
            return False
    return True


def count_common_bytes(one: bytes, other: bytes) -> int:
    size = min(len(one), len(other))
    return next((at for at in range(size) if one[at] != other[at]), size)


def append(staged: int, step: Json) -> None:
    """Local items append without the lock of the service, so the offset is known only now."""
    data_bytes = step['dataBytes']
    mark = os.pread(staged, MARK_BYTES, data_bytes).strip(b'\0').split()
    flags = os.O_APPEND | (os.O_RDWR if mark else os.O_WRONLY) | (os.O_CREAT if 'newMode' in step else 0)
    with open_entry(step['path'], flags, step.get('newMode', 0)) as file, map_file(staged) as content:
        found = os.fstat(file)
        if found.st_nlink > 1 or (mark and int(mark[0]) != found.st_ino):
            raise Changed
        with memoryview(content)[:data_bytes] as data:
            done = count_appended(file, data, int(mark[1])) if mark else 0
            if done == 0:
                write_fully(staged, (b'%d %d' % (found.st_ino, found.st_size)).ljust(MARK_BYTES), data_bytes)
                os.ftruncate(staged, data_bytes + MARK_BYTES)
                os.fsync(staged)
            # One call keeps the lines of other processes out of these bytes.
            while done < data_bytes:
                done += os.write(file, data[done:])
        apply_settings(file, step['set'])
        os.fsync(file)


def count_appended(file: int, data: memoryview, offset: int) -> int:
    """Returns how much of an interrupted append has arrived. Raises Changed if the file does not show it."""
    size = os.fstat(file).st_size
    if size == offset or not data:
        return 0
    if size < offset:
        raise Changed
    with map_file(file) as content:
        if content.find(data, offset) >= 0:
            return len(data)
        if size - offset < len(data) and content[offset:size] == data[: size - offset]:
            return size - offset
    raise Changed


def map_file(handle: int) -> mmap.mmap:
    return mmap.mmap(handle, 0, access=mmap.ACCESS_READ)
