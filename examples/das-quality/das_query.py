"""Read all answers of a MeTTa query from a DAS server, and check that none is missing.

Inside the server, the answers travel in bundles. The server drops a bundle that is too large, and still reports
success. So this module lets the server count the answers first, and asks again with smaller bundles after a loss.
"""

import contextlib
import hashlib
import json
import re
import shlex
from collections import Counter

from das_router import EXECUTIONS, Execution, FinalError, QueryError, RefusedError, send_command, warn

# With these parameters, the server reads and writes MeTTa, and sends all answers instead of some, or their number.
PARAMETERS = {"use_metta_as_query_tokens": True, "populate_metta_mapping": True, "max_answers": 0, "count_flag": False}
# The number of answers in a bundle. The server sleeps for 0.1 s after each bundle, so the largest size comes first.
BUNDLE_SIZES = (1000, 100, 10, 1)
# The size above which the server drops a bundle. It is the default limit of gRPC, and agrees with the recordings.
BUNDLE_BYTES_MAX = 4 * 1024 * 1024
# With these options, a query changes the importance of atoms. The count must not do that a second time.
ATTENTION_OPTIONS = ("attention_update", "attention_correlation")
# A comment, a string or another symbol of MeTTa.
TOKEN = re.compile(r';.*|"(?:[^"\\]|\\.)*"|[^\s()";]+')


def stream_answers(url, query, options=None, timeout_s=120):
    """Yield each answer of `query` once, also if the connection drops. Raise `QueryError` unless all have arrived.

    `options` are further parameters of DAS. `timeout_s` limits the time between two messages of the server. The query
    is cancelled on the server if this generator fails or is closed.
    """
    options = options or {}
    check_request(url, query, options)
    url = url.rstrip("/")
    params = {"query": {"syntax": "metta", "tokens": [query]}, **PARAMETERS, **options}
    try:
        count = count_answers(url, params, timeout_s)
    except RefusedError as refusal:
        # Release 1.2.0 names the fields that it misses. Any other refusal is about the request itself.
        if "command_type" not in str(refusal):
            raise
        count = None
    if count is None:
        yield from query_release_1_2(url, query, options, timeout_s)
    else:
        yield from query_master(url, params, count, timeout_s)


def check_request(url, query, options):
    """Raise `QueryError` for a request that cannot give the right answers."""
    if not url.startswith(("http://", "https://")):
        raise QueryError(f"The URL {url!r} must begin with http:// or https://, as in http://127.0.0.1:40009.")
    for name in options:
        if name in (*PARAMETERS, "query", "max_bundle_size"):
            raise QueryError(f"The job sets {name} itself, so that it gets all answers. Remove it from the options.")
    for token in TOKEN.findall(query):
        # DAS makes this replacement so that %a can stand for the variable $a, which is harmless.
        if "%" in token and not re.fullmatch(r";.*|%[^%]+", token):
            raise QueryError(
                f"The query cannot find {token}, because a DAS server replaces each % with $. "
                "Put a variable in its place, and compare the value of that variable in the function score."
            )


def count_answers(url, params, timeout_s):
    """Return the number of answers. It travels as one number, so it includes the answers that a query would lose."""
    unchanged = {name: value for name, value in params.items() if name not in ATTENTION_OPTIONS}
    with Execution(url, {"command": "query", "params": {**unchanged, "count_flag": True}}) as execution:
        for _ in execution.read_chunks(timeout_s):
            pass
    return execution.total


def query_master(url, params, count, timeout_s):
    """Yield the answers, with smaller bundles until none is lost.

    `count` was finished before the query begins. So in a knowledge base that grows, the query has at least that many.
    """
    known = KnownAnswers()
    lost_size = None
    for size in BUNDLE_SIZES:
        with Execution(url, {"command": "query", "params": {**params, "max_bundle_size": size}}) as execution:
            yield from known.select_new(read_answers(execution, timeout_s))
        received, counts = execution.total, [count]
        is_complete = received >= count and rules_out_loss(received, size, known.longest_bytes, lost_size)
        if not is_complete:
            counts.append(count_answers(url, params, timeout_s))
            # The server loses only whole bundles. If it loses the last one, only full bundles arrive.
            has_room_for_loss = counts[1] - received >= size or received % size == 0
            is_complete = received >= counts[1] or (received >= count and not has_room_for_loss)
        facts = f"the server at {url} has sent {received} answers, but has counted {' and then '.join(map(str, counts))}"
        if is_complete:
            if set(counts) != {received}:
                warn(f"The knowledge base has changed during the query: {facts}. The job ranks those that were sent.")
            return
        if received < count:
            lost_size = size
        if size > 1:
            warn(f"Answers may be missing: {facts}. The job asks again with smaller bundles, which takes longer.")
        count = counts[1]
    raise FinalError(
        f"The result is incomplete: {facts}, although each answer had a bundle of its own. "
        "The server drops a bundle that is too large, so exclude the longest expressions, or check the server."
    )


def rules_out_loss(received, size, longest_bytes, lost_size):
    """Return whether the answers speak against a lost bundle, for which new answers could make up in the number.

    `lost_size` is the size of bundles with which answers were certainly lost, or None.
    """
    may_lack_last = size > 1 and received % size == 0
    # Unless the known answers are long enough to explain the earlier loss, longer ones are still missing.
    is_explained = lost_size is None or longest_bytes * lost_size > BUNDLE_BYTES_MAX
    return longest_bytes * size <= BUNDLE_BYTES_MAX and is_explained and not may_lack_last


class KnownAnswers:
    """The answers that have arrived in any execution of one query. It keeps only a digest of each."""

    def __init__(self):
        self.longest_bytes = 0
        self._counts = Counter()

    def select_new(self, answers):
        """Yield the answers that no earlier execution has sent. A query with `or` can have equal answers."""
        counts = Counter()
        for answer in answers:
            self.longest_bytes = max(self.longest_bytes, len(str(answer).encode()))
            # The importance of an answer can change between two executions.
            identity = (answer["handles"], sorted(answer["assignment"].items()))
            digest = hashlib.sha256(repr(identity).encode()).digest()
            counts[digest] += 1
            if counts[digest] > self._counts[digest]:
                yield answer
        self._counts |= counts


def query_release_1_2(url, query, options, timeout_s):
    """Yield the answers of a server that has one set of parameters for all its clients."""
    check_shared_parameters(url, options)
    with Execution(url, {"command_type": "query", "command_text": query}) as execution:
        yield from read_answers(execution, timeout_s)
    # Another client may have set max_answers after the first check, and a result that was cut looks complete.
    check_shared_parameters(url, options)
    warn(
        f"Answers can be missing. The server at {url} has sent {execution.total}, but it drops bundles of long answers "
        "without an error. With release 1.2.0, a count would change the parameters of all clients, so the job cannot "
        "check this number. A server of the branch master allows that check."
    )


def check_shared_parameters(url, options):
    """Raise `QueryError` with the requests that correct the parameters, if the job needs other values."""
    lines = send_command(url, {"command_type": "get", "command_text": "params"}, "result").splitlines()
    current = dict(line.partition(": ")[::2] for line in lines)
    commands = []
    for name, value in {**PARAMETERS, **options}.items():
        if name not in current:
            raise QueryError(f"The server at {url} has no parameter {name}. It has: {', '.join(current)}.")
        text = value if isinstance(value, str) else json.dumps(value)
        if parse_value(current[name]) != parse_value(text):
            body = json.dumps({"command_type": "set", "command_text": f"param {name} {text}"})
            commands.append(shlex.join(["curl", "-H", "Content-Type: application/json", "-d", body, url + EXECUTIONS]))
    if commands:
        raise QueryError(
            f"The server at {url} has other parameters than the job needs. "
            "They apply to all its HTTP clients, so the job does not change them. To change them, run:\n"
            + "\n".join(commands)
        )


def parse_value(text):
    """Return the value of a parameter of release 1.2.0, which writes 0.5 as 0.500000, and strings without quotes."""
    with contextlib.suppress(ValueError):
        return json.loads(text)
    return text


def read_answers(execution, timeout_s):
    """Yield the answers of an execution. Raise `QueryError` if the server reports another number than it has sent."""
    count = 0
    for answers in execution.read_chunks(timeout_s):
        if not isinstance(answers, list) or not all(map(has_metta, answers)):
            raise QueryError(f"The server at {execution.url} has sent answers without MeTTa: {json.dumps(answers):.200}")
        count += len(answers)
        yield from answers
    if execution.total != count:
        raise QueryError(
            f"The result is incomplete: the server at {execution.url} reports {execution.total} answers, "
            f"but has sent {count}. Run the job again."
        )


def has_metta(answer):
    """Return whether an answer contains the text of its expressions."""
    return isinstance(answer, dict) and any(answer.get("metta_expressions", []))
