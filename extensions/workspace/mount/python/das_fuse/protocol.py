"""The messages of FUSE in version 7.31. Source: `linux/fuse.h`."""

from __future__ import annotations

import os
import stat
from struct import Struct

TYPE_CHECKING = False
if TYPE_CHECKING:
    from .node import Node

VERSION = (7, 31)
# ASYNC_READ, POSIX_LOCKS, ATOMIC_O_TRUNC, BIG_WRITES, DONT_MASK, FLOCK_LOCKS, PARALLEL_DIROPS, POSIX_ACL, MAX_PAGES,
# CACHE_SYMLINKS and HANDLE_KILLPRIV_V2. Without the last one, the kernel asks for an attribute before each write.
FEATURES = sum(1 << bit for bit in (0, 1, 3, 5, 6, 10, 18, 20, 22, 23, 28))
ATOMIC_O_TRUNC = 1 << 3
WRITE_BYTES_MAX = 1024 * 1024
REQUEST_BYTES_MAX = WRITE_BYTES_MAX + 4096
BACKGROUND_REQUESTS_MAX = 256
# Programs choose their buffers by this size, and each write is a request.
PREFERRED_BYTES = 64 * 1024
FOREVER_S = 10**9
NS_PER_S = 10**9

# FORGET and BATCH_FORGET. The tree decides itself when it drops a node.
WITHOUT_REPLY = (2, 42)
# SETATTR, SYMLINK, MKDIR, UNLINK, RMDIR, RENAME, LINK, WRITE, CREATE, FALLOCATE and RENAME2.
CHANGING = (4, 6, 9, 10, 11, 12, 13, 16, 35, 43, 45)
# OPEN, FLUSH and OPENDIR. After the reply ENOSYS, the kernel omits them, and also the release of a handle.
FOR_HANDLES = (14, 25, 27)
# Only these requests may get ENOSYS, because the kernel then completes the call without an error: FSYNC, FSYNCDIR,
# DESTROY, POLL, LSEEK, COPY_FILE_RANGE, SYNCFS, STATX and COPY_FILE_RANGE_64.
OPTIONAL = (*FOR_HANDLES, 20, 30, 38, 40, 46, 47, 50, 52, 53)
# The types of `ioctl` for terminals, tapes and disks. A file rejects them on each machine.
DEVICE_CONTROLS = (ord('T'), ord('m'), 0x12)
WRITE, GETXATTR, INTERRUPT = 16, 22, 36
NOTIFY_INVAL_INODE, NOTIFY_INVAL_ENTRY, EXPIRE_ONLY = 2, 3, 1
# The second flag is in `flags2`, which only a request with the first one has.
INIT_EXT, HAS_EXPIRE_ONLY = 1 << 30, 1 << 3
KEEP_CACHE, NO_FLUSH = 1 << 1, 1 << 5
SET_MODE, SET_SIZE, SET_ATIME, SET_MTIME = 1 << 0, 1 << 3, 1 << 4, 1 << 5
SET_OWNERS, ATIME_NOW, MTIME_NOW = 1 << 1 | 1 << 2, 1 << 7, 1 << 8
RENAME_NOREPLACE = 1
KEEP_SIZE, PUNCH_HOLE = 1, 2

# The formats skip the fields that the FUSE server does not use.
IN_HEADER = Struct('=4xIQQI12x')  # opcode, unique, nodeid, uid
INIT_IN = Struct('=8xII')  # max_readahead, flags
INIT_EXT_IN = Struct('=16xI')  # flags2
SETATTR_IN = Struct('=I12xQ8xqq8xII4xI')  # valid, size, atime, mtime, atimensec, mtimensec, mode
MKNOD_IN = Struct('=I4xI4x')  # mode, umask
MKDIR_IN = Struct('=II')  # mode, umask
CREATE_IN = Struct('=III4x')  # flags, mode, umask
OPEN_IN = Struct('=I4x')  # flags
NUMBER_IN = Struct('=Q')  # a node or a handle
RENAME2_IN = Struct('=QI4x')  # newdir, flags
TRANSFER_IN = Struct('=QQI12xI4x')  # fh, offset, size, flags
FALLOCATE_IN = Struct('=8xQQI4x')  # offset, length, mode
IOCTL_IN = Struct('=13xB')  # the type within cmd
XATTR = Struct('=II')  # size, flags
FLUSH_IN = Struct('=16xQ')  # lock_owner
LOCK_IN = Struct('=QQQQIII4x')  # fh, owner, start, end, type, pid, is_flock

OUT_HEADER = Struct('=IiQ')
INIT_OUT = Struct('=IIIIHHIIH34x')
ENTRY_OUT = Struct('=Q8xQQ8x')  # nodeid, entry_valid, attr_valid
ATTR_OUT = Struct('=Q8x')  # attr_valid
ATTR = Struct('=QQQqqqIIIIIII4xI4x')
OPEN_OUT = Struct('=QI4x')  # fh, open_flags
LOCK_OUT = Struct('=QQII')  # start, end, type, pid
WRITE_OUT = Struct('=I4x')
STATFS_OUT = Struct('=QQQQQIII28x')
DIRENT = Struct('=QQII')
INVAL_INODE_OUT = Struct('=Qqq')
INVAL_ENTRY_OUT = Struct('=QII')  # parent, namelen, flags

# An entry without a node. The kernel remembers that the name is missing.
MISSING_ENTRY = ENTRY_OUT.pack(0, FOREVER_S, 0) + bytes(ATTR.size)
# The C library skips a name with the number 0.
UNKNOWN_NUMBER = 0xFFFFFFFF


def pack_reply(unique: int, error: int, body: bytes = b'') -> bytes:
    return OUT_HEADER.pack(OUT_HEADER.size + len(body), -error, unique) + body


def pack_expiry(node: Node) -> bytes:
    """Returns the notice that the attributes of a node have expired. It needs no lock in the kernel. A notice about a
    name or about pages does, and could wait forever for a request that waits for the daemon."""
    return pack_reply(0, -NOTIFY_INVAL_INODE, INVAL_INODE_OUT.pack(node.number, -1, 0))


def pack_name_expiry(folder: int, name: str) -> bytes:
    encoded = os.fsencode(name)
    return pack_reply(0, -NOTIFY_INVAL_ENTRY, INVAL_ENTRY_OUT.pack(folder, len(encoded), EXPIRE_ONLY) + encoded + b'\0')


def can_expire_names(init: bytes) -> bool:
    return bool(INIT_IN.unpack_from(init)[1] & INIT_EXT and INIT_EXT_IN.unpack_from(init)[0] & HAS_EXPIRE_ONLY)


def pack_init(body: bytes, features: int) -> bytes:
    readahead, offered = INIT_IN.unpack_from(body)
    pages = WRITE_BYTES_MAX // os.sysconf('SC_PAGESIZE')
    queue = (BACKGROUND_REQUESTS_MAX, BACKGROUND_REQUESTS_MAX)
    return INIT_OUT.pack(*VERSION, readahead, offered & features, *queue, WRITE_BYTES_MAX, 1, pages)


def pack_attributes(node: Node, owner: tuple[int, int]) -> bytes:
    size = len(os.fsencode(node.target)) if stat.S_ISLNK(node.mode) else node.content.size
    times = [divmod(ns, NS_PER_S) for ns in (node.accessed_ns, node.modified_ns, node.changed_ns)]
    parts = [seconds for seconds, _ in times] + [ns for _, ns in times]
    links = node.names and max(1, min(node.names + node.other_links, 0xFFFFFFFF))
    return ATTR.pack(node.inode, size, node.content.count_blocks(), *parts, node.mode, links, *owner, PREFERRED_BYTES)


def pack_entry(node: Node, owner: tuple[int, int], is_kept: bool) -> bytes:
    """Without `is_kept`, the kernel looks up the name at each use. The reply also renews the attributes."""
    return ENTRY_OUT.pack(node.number, FOREVER_S if is_kept else 0, FOREVER_S) + pack_attributes(node, owner)


def pack_name(name: str, number: int, file_type: int, next_offset: int) -> bytes:
    encoded = os.fsencode(name)
    return DIRENT.pack(number, next_offset, len(encoded), file_type >> 12) + encoded + bytes(-len(encoded) % 8)


def read_names(body: bytes, offset: int = 0) -> list[str]:
    return os.fsdecode(body[offset:-1]).split('\0')
