"""Read all answers of a MeTTa query from a DAS server (https://github.com/singnet/das).

An HTTP request starts an execution of the query, and a WebSocket delivers its answers in numbered chunks. Release 1.2.0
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
    from websocket import ABNF, WebSocketException, create_connection
except ImportError:
    raise ImportError(
        "The job needs the Python package websocket-client to read the answers. "
        f"Install it with `{shlex.quote(sys.executable)} -m pip install websocket-client`. "
        "For the system's Python on Debian and Ubuntu, use `sudo apt install python3-websocket`."
    ) from None

EXECUTIONS = "/command-router/executions"
# With these parameters, the server reads and writes MeTTa, and sends all answers instead of some, or their number.
PARAMETERS = {"use_metta_as_query_tokens": True, "populate_metta_mapping": True, "max_answers": 0, "count_flag": False}
# The pause before each attempt. A request or a stream fails if none of these attempts makes progress.
PAUSES_S = (0, 0.2, 0.5, 1, 2)
REQUEST_TIMEOUT_S = 10
# The socket is silent while the server searches, so only a long silence suggests that the connection is lost.
SILENCE_TIMEOUT_S = 120
# The longest real reply, which lists the parameters, has less than 1 KB.
REPLY_BYTES_MAX = 65536


class QueryError(Exception):
    """The query has no complete result. The caller must discard the answers that it has received."""


class RefusedError(QueryError):
    """The server has replied with the status 400, so it does not understand the request."""


def stream_answers(url, query):
    """Yield each answer of `query` once, also if the connection drops. Raise `QueryError` unless all have arrived."""
    if not url.startswith(("http://", "https://")):
        raise QueryError(f"The URL {url!r} must begin with http:// or https://, as in http://127.0.0.1:40009.")
    url = url.rstrip("/")
    request = {"command": "query", "params": {"query": {"syntax": "metta", "tokens": [query]}, **PARAMETERS}}
    try:
        execution = send_command(url, request, "execution_id")
    except RefusedError as refusal:
        # Release 1.2.0 names the fields that it misses. Any other refusal is about the request itself.
        if "command_type" not in str(refusal):
            raise
        execution = None
    yield from read_answers(url, execution) if execution else query_release_1_2(url, query)


def query_release_1_2(url, query):
    """Yield the answers of a server that has one set of parameters for all its clients."""
    check_shared_parameters(url)
    execution = send_command(url, {"command_type": "query", "command_text": query}, "execution_id")
    yield from read_answers(url, execution)
    # Another client may have set max_answers after the first check, and a result that was cut looks complete.
    check_shared_parameters(url)


def check_shared_parameters(url):
    """Raise `QueryError` with the requests that correct the parameters, if they differ from `PARAMETERS`."""
    lines = send_command(url, {"command_type": "get", "command_text": "params"}, "result").splitlines()
    commands = []
    for name, value in PARAMETERS.items():
        if f"{name}: {json.dumps(value)}" not in lines:
            body = json.dumps({"command_type": "set", "command_text": f"param {name} {json.dumps(value)}"})
            commands.append(shlex.join(["curl", "-H", "Content-Type: application/json", "-d", body, url + EXECUTIONS]))
    if commands:
        raise QueryError(
            f"With its current parameters, the server at {url} does not return all answers in MeTTa. "
            "They apply to all its HTTP clients, so the job does not change them. To change them, run:\n"
            + "\n".join(commands)
        )


def read_answers(url, execution):
    """Yield the answers of an execution. A failed one closes its socket normally too, so only the status counts."""
    count = 0
    for event in follow_events(url, execution):
        status = event.get("status")
        if "seq" in event:
            answers = event.get("answers", event.get("data"))
            if not isinstance(answers, list) or not all(map(has_metta, answers)):
                raise QueryError(f"The server at {url} has sent answers without MeTTa: {json.dumps(answers):.200}")
            count += len(answers)
            yield from answers
        elif status == "error":
            raise QueryError(f"The query has failed on the server at {url}: {event.get('message')}")
        elif status == "aborted":
            raise QueryError(f"The query was cancelled on the server at {url}. Run the job again.")
        elif status == "completed":
            if event.get("total_items") == count:
                return
            raise QueryError(
                f"The result is incomplete: the server at {url} reports {event.get('total_items')} answers, "
                f"but has sent {count}. Run the job again."
            )


def has_metta(answer):
    """Return whether an answer contains the text of its expressions."""
    return isinstance(answer, dict) and any(answer.get("metta_expressions", []))


def follow_events(url, execution):
    """Yield the statuses, and each chunk once and in order, until the caller stops.

    Each connection replays the stream from its start. A new query would not help here, because its order differs.
    """
    next_seq = 1
    pauses = list(PAUSES_S)
    while pauses:
        time.sleep(pauses.pop(0))
        try:
            for event in receive_events(url, execution):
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


def receive_events(url, execution):
    """Yield the messages of one connection, without the envelope of master. Its end raises `ConnectionError`."""
    address = f"ws{url.removeprefix('http')}/command-router/ws/{execution}"
    # `json` validates the UTF-8 anyway, and the library would do it byte by byte in Python.
    socket = create_connection(address, timeout=REQUEST_TIMEOUT_S, skip_utf8_validation=True)
    with contextlib.closing(socket):
        socket.settimeout(SILENCE_TIMEOUT_S)
        while True:
            opcode, data = socket.recv_data()
            if opcode == ABNF.OPCODE_CLOSE:
                # The reason follows a code of two bytes (RFC 6455, section 5.5.1).
                raise ConnectionError(f"the server closed the stream early: {data[2:].decode(errors='replace')}")
            message = json.loads(data)
            event = message.get("params", message) if isinstance(message, dict) else None
            if not isinstance(event, dict) or not isinstance(event.get("seq", 0), int):
                raise ValueError(f"a message has an unknown format: {data[:200]!r}")
            yield event


def send_command(url, command, field):
    """Return one field of the reply to a command. Our commands only read, so it is safe to repeat a failed one."""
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
        "Check that the URL is that of the command router of a DAS server, whose default port is 40009."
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
