"""Runs the file operations of each line of descriptor 3, and replies with their results."""

import ctypes
import errno
import hashlib
import json
import os
import stat
from typing import Any

FLAGS = {'create': os.O_CREAT | os.O_EXCL, 'replace': os.O_CREAT | os.O_TRUNC, 'append': os.O_APPEND, 'patch': 0}


def describe(path: str) -> list[Any]:
    found = os.lstat(path)
    return [found.st_mode, found.st_size if stat.S_ISREG(found.st_mode) else 0]


def read(path: str) -> str:
    with open(path, 'rb') as file:
        return hashlib.sha256(file.read()).hexdigest()


def write(name: str, path: str, offset: int) -> None:
    handle = os.open(path, os.O_RDWR | FLAGS[name], 0o666)
    try:
        os.pwrite(handle, name.encode() * (1 + offset % 3 * 30_000), offset)
    finally:
        os.close(handle)


def run(name: str, path: str, other: str, offset: int, mode: int) -> Any:
    others = {
        'read': lambda: read(path),
        'list': lambda: sorted(os.listdir(path)),
        'stat': lambda: describe(path),
        'truncate': lambda: os.truncate(path, offset),
        'chmod': lambda: os.chmod(path, mode),
        'touch': lambda: os.utime(path),
        'unlink': lambda: os.unlink(path),
        'mkdir': lambda: os.mkdir(path),
        'rmdir': lambda: os.rmdir(path),
        'rename': lambda: os.rename(path, other),
        'link': lambda: os.link(path, other),
        'symlink': lambda: os.symlink(other, path),
    }
    try:
        return write(name, path, offset) if name in FLAGS else others[name]()
    except OSError as fault:
        return errno.errorcode[fault.errno or 0]


# Without its capabilities, root obeys the modes of files.
ctypes.CDLL(None).capset((ctypes.c_uint32 * 2)(0x20080522, 0), (ctypes.c_uint32 * 6)())
os.umask(0o022)
for line in open(3, closefd=False):
    folder, operations = json.loads(line)
    os.chdir(folder)
    os.write(3, b'@%s\n' % json.dumps([run(*operation) for operation in operations]).encode())
