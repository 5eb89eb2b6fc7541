"""Starts the command `das` as the file service of a job, when a node first wants to run that job on a copy."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import tempfile
import threading
from contextlib import ExitStack, suppress
from typing import Any

from das_node._client.api.connection import NETWORK_ERRORS, Connection
from das_node.errors import DasError, NotReachable, Refused

from .notes import show_notes
from .workspace import Proof

# Time before the first poll, and after a poll that no node has answered (s). A shorter job sends no poll.
POLL_PAUSE = 0.5
# Time for which `das` may finish the changes that it has begun (s).
STOP_PATIENCE = 5.0
# After these errors, no node needs the files of the job.
NEEDLESS_CODES = ('JOB_ENDED', 'JOB_NOT_FOUND', 'SCOPE_MISSING')

NO_COMMAND_NOTE = (
    'only nodes that share your files run items, because other machines get their files from the command `das`. '
    'To use them, put `das` on the PATH'
)
REFUSAL = {'kind': 'unsupported', 'detail': 'needs your files, which only the command `das` can send'}


class FileService:
    """Waits in a thread for the first node that wants a stream. That node asks again, and then finds `das`."""

    def __init__(self, connection: Connection, job: str, proof: Proof) -> None:
        self._connection = connection
        self._job = job
        self._proof = proof
        self._owner = os.getpid()
        self._process: subprocess.Popen[str] | None = None
        self._stopped = threading.Event()
        self._starting = threading.Lock()
        threading.Thread(target=self._watch, name='das-files', daemon=True).start()

    def stop(self) -> None:
        """Ends the service of a job that has ended."""
        if process := self._stop_watching():
            process.terminate()
            with suppress(subprocess.TimeoutExpired):
                process.wait(STOP_PATIENCE)

    def detach(self) -> None:
        """Leaves a service behind for a job that outlives this process. It ends with the job."""
        if self._owner == os.getpid() and not self._stopped.is_set() and self._stop_watching() is None:
            with suppress(DasError, *NETWORK_ERRORS):
                if self._proof.path.exists() and not self._is_private_cluster():
                    self._process = self._start(subprocess.DEVNULL)

    def outlive_process(self) -> None:
        """Starts the service at once, because this process may be killed before a node asks for it."""
        if shutil.which('das'):
            self.detach()

    def _stop_watching(self) -> subprocess.Popen[str] | None:
        # The child of a `fork` must leave the service of its parent alone.
        if self._owner != os.getpid():
            return None
        with self._starting:
            self._stopped.set()
            return self._process

    def _is_private_cluster(self) -> bool:
        """`das` names no CA for a cluster that has no address for other machines. It can still list nodes of them."""
        connection, home = self._connection, self._connection.endpoint.home
        if home is None or connection.endpoint.ca is not None or (home / 'ssh/hosts.json').exists():
            return False
        reply = connection.repeat(
            lambda url: connection.request_once(url, 'GET', '/v1/nodes'), patience=0, may_start=False
        )
        return {node['name'] for node in json.loads(reply)['nodes']} <= set(connection.endpoint.own_nodes)

    def _watch(self) -> None:
        try:
            self._stopped.wait(POLL_PAUSE)
            is_wanted = self._wait_for_node({})
            with self._starting:
                if not is_wanted or self._stopped.is_set():
                    return
                self._process = self._start(subprocess.PIPE)
            if self._process is None:
                # Without a refusal, each node would keep its items for a minute.
                show_notes(self._connection, [NO_COMMAND_NOTE])
                self._wait_for_node({'refusal': REFUSAL})
            else:
                self._show_output(self._process)
        except (Refused, OSError) as error:
            if not (isinstance(error, Refused) and error.code in NEEDLESS_CODES):
                self._report(str(error))

    def _wait_for_node(self, body: dict[str, Any]) -> bool:
        """Returns false if the service is no longer wanted. With a refusal, the relay answers the nodes itself.
        Raises `Refused`."""
        connection, path = self._connection, f'/v1/jobs/{self._job}/workspace'
        headers = {**self._proof.headers, 'Content-Type': 'application/json'}

        def poll(url: str) -> bytes:
            return connection.request_once(url, 'POST', path, [json.dumps(body).encode()], headers)

        while not self._stopped.is_set() and self._proof.path.exists():
            try:
                if json.loads(connection.repeat(poll, patience=0, may_start=False))['isWanted'] and not body:
                    return True
            except NotReachable:
                self._stopped.wait(POLL_PAUSE)
        return False

    def _start(self, stderr: int) -> subprocess.Popen[str] | None:
        """Returns None if there is no `das`. The token is in a variable, because all users can read the arguments."""
        program, endpoint = shutil.which('das'), self._connection.endpoint
        if program is None:
            return None
        env = {name: value for name, value in os.environ.items() if name != 'DAS_URL'}
        env.update(HOME=str(self._proof.home), DAS_TOKEN=endpoint.token or '')
        place = f'--home={endpoint.home}' if endpoint.home else f'--url={",".join(endpoint.urls)}'
        command = [os.path.abspath(program), '--json', place, 'serve-files', self._job, self._proof.path.name]
        with ExitStack() as stack:
            inherited = []
            if endpoint.ca is not None:
                ca_file = stack.enter_context(tempfile.TemporaryFile(buffering=0))
                ca_file.write(endpoint.ca.encode())
                inherited.append(ca_file.fileno())
                env['DAS_CA_FILE'] = f'/proc/self/fd/{ca_file.fileno()}'
            return subprocess.Popen(
                command,
                env=env,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
                stderr=stderr,
                errors='replace',
                pass_fds=inherited,
                start_new_session=True,
            )

    def _show_output(self, process: subprocess.Popen[str]) -> None:
        assert process.stderr is not None
        last_line = ''
        with process.stderr as lines:
            for line in lines:
                if line.startswith('{"event":"note"'):
                    show_notes(self._connection, [json.loads(line)['message']])
                else:
                    last_line = line.strip()
        if process.wait() != 0 and not self._stopped.is_set():
            self._report(last_line or f'`das` exited with {process.returncode}')

    def _report(self, reason: str) -> None:
        remedy = f'To serve them again, run `das results {self._job}`'
        show_notes(self._connection, [f'other machines get no more files: {reason}. {remedy}'])
