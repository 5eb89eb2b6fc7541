"""The system calls that change the mode, owner, times, attributes or size of a file without opening it for writing.
Landlock checks none of them, except `truncate` since Linux 6.2. Newer calls of this kind are above `HIGHEST`."""

from __future__ import annotations

# For each call: its numbers (x86_64, aarch64), the kind of change, and the meaning of its arguments. `handle` is an open
# file, or the folder at which the path starts. `link` is a path whose last symbolic link is not followed.
METADATA_CALLS: dict[str, tuple[tuple[int, int | None], str, str]] = {
    'chmod': ((90, None), 'chmod', 'path mode'),
    'fchmod': ((91, 52), 'chmod', 'handle mode'),
    'fchmodat': ((268, 53), 'chmod', 'handle path mode'),
    'chown': ((92, None), 'chown', 'path user group'),
    'fchown': ((93, 55), 'chown', 'handle user group'),
    'lchown': ((94, None), 'chown', 'link user group'),
    'fchownat': ((260, 54), 'chown', 'handle path user group flags'),
    'utime': ((132, None), 'utime', 'path times'),
    'utimes': ((235, None), 'utimes', 'path times'),
    'futimesat': ((261, None), 'utimes', 'handle path times'),
    'utimensat': ((280, 88), 'utimensat', 'handle path times flags'),
    'setxattr': ((188, 5), 'setxattr', 'path name value size how'),
    'lsetxattr': ((189, 6), 'setxattr', 'link name value size how'),
    'fsetxattr': ((190, 7), 'setxattr', 'handle name value size how'),
    'removexattr': ((197, 14), 'removexattr', 'path name'),
    'lremovexattr': ((198, 15), 'removexattr', 'link name'),
    'fremovexattr': ((199, 16), 'removexattr', 'handle name'),
    'truncate': ((76, 45), 'truncate', 'path size'),
}

# Requests of `ioctl` with which the owner changes a file that is open only for reading.
METADATA_REQUESTS = {
    'FS_IOC_SETFLAGS': 0x40086602,
    'FS_IOC_FSSETXATTR': 0x401C5820,
    'FS_IOC_SETVERSION': 0x40087602,
    'FS_IOC_ENABLE_VERITY': 0x40806685,
    'FS_IOC_SET_ENCRYPTION_POLICY': 0x800C6613,
    'EXT4_IOC_SETVERSION': 0x40086604,
    'BTRFS_IOC_SUBVOL_SETFLAGS': 0x4008941A,
    'FAT_IOCTL_SET_ATTRIBUTES': 0x40047211,
}
