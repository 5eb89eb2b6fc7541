"""The disk of a test machine: `disk.py FOLDER` mounts the new file FOLDER.img as ext4, in its own mount namespace.

Each input line is a command, and gets the reply `done`. The mount and its loop device end with the last process in
the namespace, so even a killed test leaves none."""

import ctypes
import fcntl
import os
import struct
import subprocess
import sys
import time

CLONE_NEWNS = 0x20000
EXT4_IOC_SHUTDOWN = 0x8004587D
NO_LOG_FLUSH = 2
DISK_BYTES = 16 << 30
RELEASE_SECONDS = 60
# By default, ext4 commits every 5 s and flushes a file that replaces another one. Both would hide a missing flush.
OPTIONS = 'loop,commit=600,noauto_da_alloc,noinit_itable'

folder = os.path.realpath(sys.argv[1])
image = folder + '.img'


def run(*command: str) -> None:
    subprocess.run(command, check=True, stdin=subprocess.DEVNULL, stdout=sys.stderr)


def is_own(device: int) -> bool:
    """Returns whether this is a loop device on the file that this process has created."""
    try:
        with open(f'/sys/dev/block/{os.major(device)}:{os.minor(device)}/loop/backing_file') as file:
            return file.read() == image + '\n'
    except OSError:
        return False


def mount() -> None:
    run('mount', '-t', 'ext4', '-o', OPTIONS, image, folder)


def unmount() -> None:
    """Waits until killed processes have released the disk. Otherwise the next mount would get the old page cache."""
    device = os.stat(folder).st_dev
    run('umount', '--lazy', folder)
    deadline = time.monotonic() + RELEASE_SECONDS
    while is_own(device):
        if time.monotonic() > deadline:
            sys.exit(f'a process still uses {folder}')
        time.sleep(0.02)


def commit() -> None:
    """Stores all new names, but no content. A flush of any file has this effect, because the journal is shared."""
    with open(os.path.join(folder, 'commit'), 'a') as file:
        os.write(file.fileno(), b'.')
        os.fsync(file.fileno())


def cut() -> None:
    """Discards all unflushed writes. The ioctl would also stop the disk of the host. So the check and the ioctl use
    the same descriptor, which no change of the mounts can redirect."""
    handle = os.open(folder, os.O_RDONLY | os.O_DIRECTORY)
    if not is_own(os.fstat(handle).st_dev):
        sys.exit(f'{folder} is not the disk of this test')
    fcntl.ioctl(handle, EXT4_IOC_SHUTDOWN, struct.pack('I', NO_LOG_FLUSH))
    os.close(handle)


def create() -> None:
    if ctypes.CDLL(None).unshare(CLONE_NEWNS) != 0:
        sys.exit('a mount namespace cannot be created')
    run('mount', '--make-rprivate', '/')
    os.mkdir(folder)
    with open(image, 'xb') as file:
        file.truncate(DISK_BYTES)
    run('/sbin/mkfs.ext4', '-q', '-E', 'lazy_itable_init,lazy_journal_init', image)


create()
for line in sys.stdin:
    {'mount': mount, 'unmount': unmount, 'commit': commit, 'cut': cut}[line.strip()]()
    print('done', flush=True)
