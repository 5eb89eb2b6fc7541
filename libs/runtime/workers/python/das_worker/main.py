"""The worker's main loop. It waits for a script, and then runs parts with that script until the executor stops the
worker."""

from __future__ import annotations

import atexit
import io
import json
import os
import signal
import sys
import threading
import time

from das_sandbox import limits
from das_sandbox.confine import confine

from . import failures
from .batches import map_command
from .channel import U32, Channel, Closed, Message
from .command import Command
from .encode import limit_results, numbers
from .inspecting import inspect
from .loading import load
from .locks import Locks
from .mapping import Mapper
from .once import run_once
from .output_folder import LeftFiles, OutputFolder, find_left_file
from .own_environment import adopt_variables, list_ignored_signals
from .reporting import Full
from .script import Script
from .script_batches import map_batches
from .splitting import Differs, split
from .state import State
from .steps import gather, main_step, reduce_bucket, step_failure
from .tracing import ScriptTracing
from .watcher import Watcher

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import NoReturn

    from das_sandbox.json_types import JsonObject

    from .heads import MapHead, PartHead, PlaceHead, ScriptHead


class Worker:
    def __init__(self, channel: Channel, state: State, own_account: bool) -> None:
        self.own_account = own_account
        self.channel = channel
        self.state = state
        self.watcher = Watcher(state)
        self.tracing = ScriptTracing(state)
        self.script = None
        self.places = None
        self.left_files = None
        self.left = None

    def serve(self) -> NoReturn:
        while True:
            try:
                kind, payload = self.channel.read()
            except Closed:
                run_exit_handlers()
                raise
            try:
                self.handle(kind, payload)
            except Closed:
                self.state.exit_if_shut_down()
                raise

    def handle(self, kind: str, payload: bytes) -> None:
        if kind == Message.INSPECT:
            head = json.loads(payload)
            self.channel.send_json(Message.INSPECTED, inspect(head))
        elif kind == Message.LOAD:
            self.load(json.loads(payload))
        elif kind == Message.BEGIN:
            self.run(json.loads(payload))
        elif kind == Message.PLACE:
            self.run_places(json.loads(payload))
        # Other frames are ignored. They contain input for an earlier part, which has already ended.

    def load(self, head: ScriptHead) -> None:
        numbers['strict'] = bool(head.get('strictJson'))
        if 'exactParams' in head:
            head['params'] = json.loads(head['exactParams'])
        job_limits = head.get('limits')
        if job_limits:
            self.state.cpu_ms = job_limits.get('cpuMs')
            failures.set_limit_messages(job_limits['words'])
            limit_results(job_limits['itemOutputBytes'])
            if 'ownEnvironment' not in head:
                limits.allow(job_limits['fileBytes'], job_limits['processes'], self.own_account)
        if 'output' in head:
            self.state.output = OutputFolder(head['output'], head.get('folder'), self.state.view)
        for number in list_ignored_signals(head):
            signal.signal(number, signal.SIG_IGN)
        if 'umask' in head:
            os.umask(head['umask'])
        adopt_variables(head)
        if env := head.get('env'):
            os.environ.update(env)
            time.tzset()
        if head['language'] != 'command':
            self.state.exits_in_shutdown = 'ownEnvironment' in head
            self.watcher.start()
        self.left_files = LeftFiles()
        self.script, failure = load(head, self.state)
        self.left = find_left_file(self.left_files)
        flush_prints()
        if isinstance(self.script, Script) and self.script.is_bound:
            self.channel.send(Message.BOUND)
        self.channel.send_json(Message.LOADED, {'failure': failure})

    def run_places(self, head: PlaceHead) -> None:
        if self.places is None:
            # Imported late, because asyncio would delay the start of all other workers.
            from .places import Places

            assert isinstance(self.script, Script)
            self.places = Places(self.channel, self.state, self.script)
        with self.tracing.trace_part(None):
            self.places.serve(head)

    def run(self, head: PartHead) -> None:
        if self.places is not None:
            self.places.close()
            self.places = None
        script, left_files = self.script, self.left_files
        assert script and left_files, 'the executor has sent a part before the script was loaded'
        if isinstance(script, Script) and head['job'] != script.das.job:
            # The files of an earlier job do not belong to the next one.
            left_files.forget()
            self.left = None
        script.begin(head)
        # The limit of a command applies to its own processes, and not to the worker that starts them.
        if not isinstance(script, Command):
            limits.allow_cpu(self.state.cpu_ms)
        self.state.locks.begin('overlap' in head)
        self.state.records.clear()
        self.state.view[0] = head['from']
        output = self.state.output
        if output:
            output.begin(head)
        with self.tracing.trace_part(head.get('traceparent')):
            done = self.dispatch(script, head)
        if isinstance(script, Command) and head['kind'] == 'map' and not done.get('isSpent'):
            script.end_map()
        if output:
            output.end()
        else:
            self.left = self.left or find_left_file(left_files)
        self.state.locks.end()
        flush_prints()
        self.state.view[0] = head['to']
        self.channel.send_json(Message.ENDED, {**done, 'left': self.left} if self.left else done)

    def dispatch(self, script: Script | Command, head: PartHead) -> JsonObject:
        if head['kind'] == 'map' and 'overlap' in head:
            # Imported late, because asyncio would delay the start of all other workers.
            from .overlap_items import map_at_once

            self.watcher.start()
            return map_at_once(self.channel, script, self.state, head)
        return self.command(script, head) if isinstance(script, Command) else self.function(script, head)

    def command(self, command: Command, head: PartHead) -> JsonObject:
        if head['kind'] != 'main' and (head['kind'] != 'map' or head['buckets']):
            return {
                'fatal': {
                    'code': 'COMMAND_INVALID',
                    'message': 'a command cannot run the %s step of a job' % head['kind'],
                }
            }
        done = map_command(command, self.channel, head) if head['kind'] == 'map' else run_once(command, self.channel)
        if self.state.cancelled:
            raise Closed
        return done

    def function(self, script: Script, head: PartHead) -> JsonObject:
        if head['kind'] != 'map':
            return self.step(script, head)
        return map_batches(self.channel, script, self.state, head) if 'batchSize' in head else self.map(script, head)

    def map(self, script: Script, head: MapHead) -> JsonObject:
        try:
            mapper = Mapper(self.channel, script, self.state, head)
        except TypeError as fault:
            return {'fatal': failures.describe(fault, str(fault), with_traceback=False)}
        try:
            if 'base' in head:
                mapper.run_range(head['base'])
            while mapper.at < mapper.to:
                kind, payload = self.channel.read()
                if kind == Message.PAGE:
                    mapper.run_block(U32.unpack_from(payload)[0], payload[4:])
                elif kind == Message.INPUT_ENDED:
                    break
            mapper.flush()
        except Full:
            pass
        return {}

    def step(self, script: Script, head: PartHead) -> JsonObject:
        try:
            if head['kind'] == 'split':
                return {'items': split(self.channel, script, self.state, head.get('itemsMax'))}
            if head['kind'] == 'reduce':
                return {'items': reduce_bucket(self.channel, script, self.state)}
            if head['kind'] == 'gather':
                return {'items': gather(self.channel, script, head)}
            return {'items': main_step(self.channel, script)}
        except Closed:
            raise
        except Differs as fault:
            return {'differs': str(fault)}
        except BaseException as thrown:
            return {'failure': step_failure(head['kind'], thrown)}


def run_exit_handlers() -> None:
    """Takes the first steps of a normal exit. The pools of `concurrent.futures` end with the threads, and the handler
    of `multiprocessing` would wait for their processes."""
    threading._shutdown()  # type: ignore[attr-defined]
    atexit._run_exitfuncs()


def flush_prints() -> None:
    """Flushes the printed output at the end of a part, so that the log assigns it to this part. Ignores errors, because
    the script has possibly closed or replaced the streams."""
    for stream in (sys.stdout, sys.stderr):
        try:
            stream.flush()
        except BaseException:
            pass


def exit_if_requested(thrown: BaseException | None) -> None:
    """Ends a process that the script has forked, if its `sys.exit` has caused this error in the code of the worker."""
    while thrown is not None and not isinstance(thrown, SystemExit):
        thrown = thrown.__context__
    if thrown is not None:
        code = thrown.code or 0
        if not isinstance(code, int):
            print(code, file=sys.stderr)
        flush_prints()
        os._exit(code if isinstance(code, int) else 1)


def start(head: JsonObject) -> NoReturn:
    if head.get('confine'):
        confine(head['confine'])
    limits.die_with(head['parent'])
    # A local worker has the limits of the submitter, which the reaper sets.
    if 'limits' in head:
        limits.confine(head['limits'])
    channel = Channel()
    state = State(Locks(channel))
    signal.signal(signal.SIGTERM, state.cancel)
    os.register_at_fork(after_in_child=state.leave_to_parent)
    for stream in (sys.stdout, sys.stderr):
        assert isinstance(stream, io.TextIOWrapper)
        stream.reconfigure(line_buffering=True, errors='backslashreplace')
    channel.send_json(Message.READY, {'pid': os.getpid(), 'python': sys.version.split()[0]})
    try:
        Worker(channel, state, head['ownAccount']).serve()
    except BaseException as thrown:
        if not channel.ours:
            exit_if_requested(thrown)
        elif isinstance(thrown, Closed):
            limits.end_group()
        import traceback

        traceback.print_exc()
        os._exit(70)
