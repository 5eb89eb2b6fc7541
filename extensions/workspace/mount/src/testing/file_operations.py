"""Runs the file operations of each line of descriptor 3, and replies with their results."""

import ctypes
import errno
import hashlib
import json
import os
import stat
import struct
from typing import Any

FLAGS = {
    'create': os.O_RDWR | os.O_CREAT | os.O_EXCL,
    'replace': os.O_RDWR | os.O_CREAT | os.O_TRUNC,
    'append': os.O_WRONLY | os.O_CREAT | os.O_APPEND,
    'patch': os.O_RDWR,
}
# The times that operations set are before this one, and the clock is after it.
SET_NS_MAX = 10**18
# The owner, the user 77, the group, the mask and the others.
ACL = struct.pack('<I' + 'HHi' * 5, 2, 1, 7, -1, 2, 6, 77, 4, 0, -1, 16, 7, -1, 32, 0, -1)


def describe(path: str) -> list[Any]:
    found = os.lstat(path)
    if stat.S_ISDIR(found.st_mode):
        return [found.st_mode]
    return [found.st_mode, found.st_size, found.st_nlink, str(min(found.st_mtime_ns, SET_NS_MAX))]


def read(path: str) -> str:
    with open(path, 'rb') as file:
        return hashlib.sha256(file.read()).hexdigest()


def describe_tree(path: str) -> list[Any]:
    if os.path.islink(path):
        return [describe(path), os.readlink(path)]
    attributes = {name: os.getxattr(path, name).hex() for name in os.listxattr(path)}
    if os.path.isfile(path):
        return [describe(path), attributes, read(path)]
    return [describe(path), attributes, {name: describe_tree(os.path.join(path, name)) for name in os.listdir(path)}]


def write(name: str, path: str, offset: int) -> None:
    handle = os.open(path, FLAGS[name], 0o666)
    try:
        os.pwrite(handle, name.encode() * (1 + offset % 3 * 30_000), offset)
    finally:
        os.close(handle)


def create_tree(large_bytes: int) -> None:
    """The attribute `user.origin` shows whether an entry is still the same inode."""
    for folder in ('d', 'empty', 'shared'):
        os.mkdir(folder)
    for path in ('a', 'd/a', 'large', 'twin'):
        with open(path, 'wb') as file:
            file.write((bytes(range(251)) * 3000)[: large_bytes if path == 'large' else 7])
    for path in ('d', 'empty', 'shared', 'a', 'd/a', 'large', 'twin'):
        os.setxattr(path, 'user.origin', path.encode())
        os.utime(path, ns=(7, 1_000_000_007))
    os.link('twin', 'shared/twin')
    os.chmod('d/a', 0o444)
    os.setxattr('large', 'system.posix_acl_access', ACL)
    os.setxattr('shared', 'system.posix_acl_default', ACL)


def run(name: str, path: str, other: str, offset: int, mode: int) -> Any:
    others = {
        'setup': lambda: create_tree(offset),
        'tree': lambda: describe_tree(path),
        'read': lambda: read(path),
        'list': lambda: sorted(os.listdir(path)),
        'stat': lambda: describe(path),
        'attributes': lambda: sorted(os.listxattr(path)),
        'label': lambda: os.setxattr(path, 'user.label', other.encode()),
        'truncate': lambda: os.truncate(path, offset),
        'chmod': lambda: os.chmod(path, mode),
        'touch': lambda: os.utime(path, ns=(offset, 5 * 10**17 + offset), follow_symlinks=False),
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
    os.chdir('/')
