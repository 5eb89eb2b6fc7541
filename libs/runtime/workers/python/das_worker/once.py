"""Runs a command exactly once, for a job without items. The command writes directly to the streams of this worker, so its
output reaches the executor as bytes and without delay."""

from __future__ import annotations

import errno
import os
import signal
import threading

from .channel import Channel, Message, dumps
from .command import NOT_EXECUTABLE, NOT_FOUND
from .piping import describe_ending
from .steps import receive

TYPE_CHECKING = False
if TYPE_CHECKING:
    from das_sandbox.json_types import JsonObject

    from .command import Command
    from .state import State


def run_once(command: Command, channel: Channel) -> JsonObject:
    """Runs the command and reports how it ended. Returns the content of the message `ENDED`."""
    argv, _ = command.program.prepare()
    stdin, feed = os.pipe() if command.has_input else (os.open('/dev/null', os.O_RDONLY), None)
    try:
        env = {**command.env, **command.temp_folders.take()}
        pid = command.program.start(argv, [stdin, 1, 2], env, command.cpu_s)
    except (OSError, ValueError) as fault:
        reason = fault.strerror if isinstance(fault, OSError) else str(fault)
        os.write(2, ('das: %s cannot be started on %s: %s\n' % (argv[0], command.node, reason)).encode())
        missing = getattr(fault, 'errno', None) == errno.ENOENT
        report(channel, {'exitCode': NOT_FOUND if missing else NOT_EXECUTABLE, 'cpuMs': 0, 'memoryBytes': 0})
        return {'items': 0}
    finally:
        os.close(stdin)
    if feed is None:
        report(channel, wait_for(pid, command.state))
        return {'items': 0}
    threading.Thread(target=pass_input, args=(channel, feed), daemon=True).start()
    report(channel, wait_for(pid, command.state))
    channel.send_json(Message.ENDED, {'items': 0})
    # Another thread passes the input to the command, and possibly still reads from the channel. So this thread cannot
    # wait for the next frame there. It sleeps until the executor kills the worker.
    while True:
        signal.pause()


def pass_input(channel: Channel, feed: int) -> None:
    """Passes all input to the command. Stops earlier if the command closes its standard input."""

    def write(_: int, data: bytes) -> None:
        while data:
            data = data[os.write(feed, data) :]

    try:
        receive(channel, write)
    except OSError:
        pass
    os.close(feed)


def report(channel: Channel, result: JsonObject) -> None:
    channel.send(Message.STEP_LINES, dumps(result), b'\n')


def wait_for(pid: int, state: State) -> JsonObject:
    """Waits until the command has ended. Then kills its background processes, and returns its result."""
    state.commands.add(pid)
    if state.cancelled:
        state.cancel()
    try:
        os.waitid(os.P_PID, pid, os.WEXITED | os.WNOWAIT)
    finally:
        state.commands.discard(pid)
    # Kills the process group before the command is reaped. As soon as the command is reaped, the kernel can assign the
    # ID of the group to other processes.
    try:
        os.killpg(pid, signal.SIGKILL)
    except (ProcessLookupError, PermissionError):
        pass
    _, status, usage = os.wait4(pid, 0)
    ended = describe_ending(os.waitstatus_to_exitcode(status))
    return {**ended, 'cpuMs': round((usage.ru_utime + usage.ru_stime) * 1000), 'memoryBytes': usage.ru_maxrss * 1024}
