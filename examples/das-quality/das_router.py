"""Talk to the command router of a DAS server (https://github.com/singnet/das).

An HTTP request starts an execution of a query, and a WebSocket delivers its answers in numbered chunks. Release 1.2.0
and the branch master use different messages for this. ../das-server/recordings has examples of both.
"""

import contextlib
import http.client
import json
import shlex
import sys
import time
import urllib.error
import urllib.request

try:
    from websocket import ABNF, WebSocketException, WebSocketTimeoutException, create_connection
except ImportError:
    raise ImportError(
        "The job needs the Python package websocket-client to read the answers. "
        f"Install it with `{shlex.quote(sys.executable)} -m pip install websocket-client`. "
        "For the system's Python on Debian and Ubuntu, use `sudo apt install python3-websocket`."
    ) from None

EXECUTIONS = "/command-router/executions"
# The pause before each attempt. A request or a stream fails if none of these attempts makes progress.
PAUSES_S = (0, 0.2, 0.5, 1, 2)
REQUEST_TIMEOUT_S = 10
# The longest real reply, which lists the parameters, has less than 1 KB.
REPLY_BYTES_MAX = 65536


class QueryError(Exception):
    """The query has no complete result. The caller must discard the answers that it has received."""


class RefusedError(QueryError):
    """The server has replied with the status 400, so it does not understand the request."""


class FinalError(QueryError):
    """Another attempt would probably take as long, and end in the same way."""


class Execution:
    """One run of a query on the server. Use it in a `with` block, whose end cancels the query if it still runs.

    A closed socket does not stop a query, and a few abandoned queries occupy all threads of the server.
    """

    def __init__(self, url, command):
        self.url = url
        self.id = send_command(url, command, "execution_id")
        self.has_ended = False
        # The number of answers that the server reports with the status `completed`.
        self.total = None

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.has_ended:
            return
        address = f"{self.url}{EXECUTIONS}/{self.id}/cancel"
        try:
            # The statuses 404 and 409 are no failures here, because they mean that the query no longer runs.
            post(address, {})
        except (OSError, http.client.HTTPException) as error:
            warn(f"The query may still run on the server ({error}). To cancel it, run: curl -d '{{}}' {address}")

    def read_chunks(self, timeout_s):
        """Yield the lists of answers. A failed query closes its socket normally too, so only the status counts."""
        for event in follow_events(self.url, self.id, timeout_s):
            status = event.get("status")
            self.has_ended = status in ("completed", "error", "aborted")
            if "seq" in event:
                yield event.get("answers", event.get("data"))
            elif status == "error":
                raise QueryError(f"The query has failed on the server at {self.url}: {event.get('message')}")
            elif status == "aborted":
                raise QueryError(f"The query was cancelled on the server at {self.url}. Run the job again.")
            elif status == "completed":
                self.total = event.get("total_items")
                if not isinstance(self.total, int):
                    raise QueryError(f"The server at {self.url} has not reported the number of answers: {event}")
                return


def warn(text):
    """Write a warning to the log of the job, which `das run` shows."""
    print(f"warning: {text}", file=sys.stderr)


def follow_events(url, execution, timeout_s):
    """Yield the statuses, and each chunk once and in order, until the caller stops.

    Each connection replays the stream from its start. A new query would not help here, because its order differs.
    """
    next_seq = 1
    pauses = list(PAUSES_S)
    while pauses:
        time.sleep(pauses.pop(0))
        try:
            for event in receive_events(url, execution, timeout_s):
                if "seq" not in event:
                    yield event
                elif event["seq"] == next_seq:
                    next_seq += 1
                    pauses = list(PAUSES_S)
                    yield event
                elif event["seq"] > next_seq:
                    raise ValueError(f"chunk {next_seq} is missing")
        except (OSError, ValueError, WebSocketException) as error:
            reason = error
    raise QueryError(
        f"The result is incomplete: {len(PAUSES_S)} connections in a row to {url} brought no new answer ({reason}). "
        "Check the server, and run the job again."
    )


def receive_events(url, execution, timeout_s):
    """Yield the messages of one connection, without the envelope of master. Its end raises `ConnectionError`."""
    address = f"ws{url.removeprefix('http')}/command-router/ws/{execution}"
    # `json` validates the UTF-8 anyway, and the library would do it byte by byte in Python.
    socket = create_connection(address, timeout=REQUEST_TIMEOUT_S, skip_utf8_validation=True)
    try:
        while True:
            data = receive_message(socket, url, timeout_s)
            message = json.loads(data)
            event = message.get("params", message) if isinstance(message, dict) else None
            if not isinstance(event, dict) or not isinstance(event.get("seq", 0), int):
                raise ValueError(f"a message has an unknown format: {data[:200]!r}")
            yield event
    finally:
        # `close` would wait for a reply, which a server sends only after the query. That would delay the cancellation.
        socket.shutdown()


def receive_message(socket, url, timeout_s):
    """Return the next message. Pings do not extend the time, because a router sends them even if its engine is down."""
    deadline = time.monotonic() + timeout_s
    with contextlib.suppress(WebSocketTimeoutException):
        while (left_s := deadline - time.monotonic()) > 0:
            socket.settimeout(left_s)
            opcode, data = socket.recv_data(control_frame=True)
            if opcode == ABNF.OPCODE_CLOSE:
                # The reason follows a code of two bytes (RFC 6455, section 5.5.1).
                raise ConnectionError(f"the server closed the stream early: {data[2:].decode(errors='replace')}")
            if opcode not in (ABNF.OPCODE_PING, ABNF.OPCODE_PONG):
                return data
    raise FinalError(
        f"The result is incomplete: the server at {url} has sent no message for {timeout_s:g} s. Check that its query "
        f"engine runs. If the query is only slow, allow more time, as with --param timeout_s={10 * timeout_s:g}."
    )


def send_command(url, command, field):
    """Return one field of the reply to a command. Our commands change no atoms, so it is safe to repeat one."""
    for pause in PAUSES_S:
        time.sleep(pause)
        try:
            status, text = post(url + EXECUTIONS, command)
        except (OSError, http.client.HTTPException) as error:
            reason = error
            continue
        if status < 500 and status != http.HTTPStatus.TOO_MANY_REQUESTS:
            return parse_reply(url, status, text, field)
        reason = f"{status} {text:.200}"
    raise QueryError(f"The server at {url} is not available after {len(PAUSES_S)} attempts: {reason}")


def parse_reply(url, status, text, field):
    """Return one field of a reply. Raise `QueryError` if the reply lacks it."""
    if status == http.HTTPStatus.BAD_REQUEST:
        raise RefusedError(f"The server at {url} has refused the request: {text:.500}")
    with contextlib.suppress(ValueError, KeyError, TypeError):
        return json.loads(text)[field]
    raise QueryError(
        f"The reply of {url + EXECUTIONS} is unexpected: {status} {text[:200]!r}. "
        "Check that the URL leads to the command router of a DAS server, whose default port is 40009."
    )


def post(url, body):
    """Send one request with a JSON body, and return the status and the text of the reply."""
    request = urllib.request.Request(url, json.dumps(body).encode(), {"Content-Type": "application/json"})
    try:
        response = urllib.request.urlopen(request, timeout=REQUEST_TIMEOUT_S)
    except urllib.error.HTTPError as error:
        response = error
    with response:
        return response.status, response.read(REPLY_BYTES_MAX).decode(errors="replace")
