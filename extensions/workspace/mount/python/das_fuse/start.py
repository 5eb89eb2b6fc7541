"""Starts the init, serves its mount, and removes both at the end."""

from __future__ import annotations

import contextlib
import os
import resource
import signal
import socket

from das_sandbox import limits, native
from das_sandbox.remove_folder import remove_folder
from das_sandbox.title import show_role
from das_sandbox.worker_namespace import write

from .channel import Channel
from .clock import clock
from .content import Disk
from .copying import CopyingOverlay
from .init import WORKER_STREAMS, Init
from .mounts import list_mount_points
from .overlay import Overlay
from .server import Server
from .software import SoftwareOverlay, enter_software
from .source import Source
from .tree import Tree

TYPE_CHECKING = False
if TYPE_CHECKING:
    from das_sandbox.json_types import JsonObject

DAEMON_CHANNEL, INIT_CHANNEL = 4, 5
NAMESPACES = native.CLONE_NEWUSER | native.CLONE_NEWNS | native.CLONE_NEWPID | native.CLONE_NEWIPC
# The ID with which the kernel shows users that a namespace does not know.
NOBODY = 65534


def run_mount() -> None:
    show_role('fuse daemon')
    close_inherited_files()
    # An item decides how many names the daemon keeps, and the limits of its job do not apply here.
    limits.kill_first('self')
    executor = Channel(DAEMON_CHANNEL)
    with contextlib.suppress(EOFError), contextlib.ExitStack() as cleanup:
        plan = receive_plan(executor)
        step = 'folders'
        try:
            cleanup.callback(remove_folder, plan['store'])
            create_store(plan)
            step = 'namespaces'
            if 'software' in plan:
                plan['mounts'][:0] = enter_software(plan['software'])
            init = start_init(plan, executor, cleanup)
        except OSError as fault:
            return executor.send_failure(step, fault)
        # An init that fails has notified the executor, and sends no descriptors.
        handles = socket.recv_fds(init, 1, 2)[1]
        for handle in handles:
            cleanup.callback(os.close, handle)
        if handles:
            Server(executor, create_overlay(plan, executor), plan, *handles).serve(init.fileno())


def receive_plan(executor: Channel) -> JsonObject:
    """The executor sends nothing more until the FUSE server has replied. Raises EOFError."""
    while True:
        for plan in executor.receive():
            return plan


def close_inherited_files() -> None:
    """The node can have inherited descriptors. An open folder would lead the worker out of its root folder."""
    for handle in map(int, os.listdir('/proc/self/fd')):
        # The descriptor of the listing itself is already closed.
        with contextlib.suppress(OSError):
            if handle > INIT_CHANNEL:
                os.close(handle)


def create_store(plan: JsonObject) -> None:
    os.umask(0o077)
    os.mkdir(plan['store'])
    # The table of mounts has real paths.
    plan['store'] = os.path.realpath(plan['store'])
    for name in ('root', 'stage', 'shm', 'files'):
        os.mkdir(os.path.join(plan['store'], name))


def create_overlay(plan: JsonObject, executor: Channel) -> Overlay:
    clock.offset_ms = plan.get('clockOffsetMs', 0)
    source = Source(executor.send, plan['extentBytes'], plan.get('extentPrefixes', []))
    disk = Disk(os.path.join(plan['store'], 'files'), plan['reserveBytes'])
    kind = SoftwareOverlay if plan.get('isSoftware') else CopyingOverlay if plan.get('keepsInputs') else Overlay
    # A program also has pipes and sockets, which the FUSE server does not see. They get half of the descriptors.
    limit = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    handles_max = limit // 2 if limit < plan.get('openFiles', 0) else None
    return kind(Tree(source, disk, {**plan['texts'], **list_mount_points(plan)}, plan['folder']), handles_max)


def start_init(plan: JsonObject, executor: Channel, cleanup: contextlib.ExitStack) -> socket.socket:
    """Returns a socket to the init. The cleanup waits until all processes of the namespaces have ended."""
    ours, theirs = socket.socketpair()
    pid = native.clone(NAMESPACES)
    if pid == 0:
        show_role('fuse init')
        ours.close()
        executor.socket.close()
        Init(plan, Channel(INIT_CHANNEL), theirs).run()
    cleanup.callback(os.waitpid, pid, 0)
    cleanup.callback(os.kill, pid, signal.SIGKILL)
    for handle in (theirs.detach(), INIT_CHANNEL, *WORKER_STREAMS):
        os.close(handle)
    map_users(pid, plan)
    ours.send(b'.')
    return ours


def map_users(pid: int, plan: JsonObject) -> None:
    """Gives the user of the worker the IDs of the submitter. If the node is root, the init stays root, because it must
    reach the folders of the node. It needs an ID in the namespace too."""
    account = plan.get('account')
    if account is None:
        write('/proc/%d/setgroups' % pid, 'deny')
    for kind, own in (('uid', os.geteuid()), ('gid', os.getegid())):
        inner = plan[kind]
        spare = NOBODY - (inner == NOBODY)
        pairs = [(inner, own)] if account is None else [(inner, account[kind]), (spare, own)]
        write('/proc/%d/%s_map' % (pid, kind), ''.join('%d %d 1\n' % pair for pair in pairs))
