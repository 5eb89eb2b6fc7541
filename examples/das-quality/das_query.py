"""Read all answers of a MeTTa query from a DAS server, and check that none is missing.

Inside the server, the answers travel in bundles. The server drops a bundle that is too large, and still reports
success. So this module asks for small bundles, and lets a second query count the answers.
"""

import contextlib
import json
import re
import shlex

from das_router import EXECUTIONS, Execution, QueryError, RefusedError, send_command, warn

# With these parameters, the server reads and writes MeTTa, and sends all answers instead of some, or their number.
PARAMETERS = {"use_metta_as_query_tokens": True, "populate_metta_mapping": True, "max_answers": 0, "count_flag": False}
# The number of answers in a bundle, for the first, the second and each later attempt. The server's default is 1,000.
BUNDLE_SIZES = (100, 10, 1)
# With these options, a query changes the importance of atoms. The count must not do that a second time.
ATTENTION_OPTIONS = ("attention_update", "attention_correlation")
# A comment, a string or another symbol of MeTTa.
TOKEN = re.compile(r';.*|"(?:[^"\\]|\\.)*"|[^\s()";]+')


def stream_answers(url, query, options=None, timeout_s=120, attempt=1):
    """Yield each answer of `query` once, also if the connection drops. Raise `QueryError` unless all have arrived.

    `options` are further parameters of DAS. `timeout_s` limits the time between two messages of the server. A higher
    `attempt` selects smaller bundles. The query is cancelled on the server if this generator fails or is closed.
    """
    options = options or {}
    check_request(url, query, options)
    url = url.rstrip("/")
    bundle_size = BUNDLE_SIZES[min(attempt, len(BUNDLE_SIZES)) - 1]
    params = {"query": {"syntax": "metta", "tokens": [query]}, **PARAMETERS, "max_bundle_size": bundle_size, **options}
    try:
        execution = Execution(url, {"command": "query", "params": params})
    except RefusedError as refusal:
        # Release 1.2.0 names the fields that it misses. Any other refusal is about the request itself.
        if "command_type" not in str(refusal):
            raise
        execution = None
    if execution:
        yield from query_master(execution, params, timeout_s)
    else:
        yield from query_release_1_2(url, query, options, timeout_s)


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


def query_master(execution, params, timeout_s):
    """Yield the answers of an execution while the server counts them in a second one, and then compare the numbers."""
    url = execution.url
    unchanged = {name: value for name, value in params.items() if name not in ATTENTION_OPTIONS}
    count_command = {"command": "query", "params": {**unchanged, "count_flag": True}}
    counting = first_count = None
    with execution, contextlib.ExitStack() as stack:
        # The answers must not wait for a busy server to accept the count. If this count fails, the second one decides.
        with contextlib.suppress(QueryError):
            counting = stack.enter_context(Execution(url, count_command, may_repeat=False))
        yield from read_answers(execution, timeout_s)
        if counting:
            with contextlib.suppress(QueryError):
                first_count = read_count(counting, timeout_s)
    counts = [] if first_count is None else [first_count]
    if first_count is None or execution.total < first_count:
        with Execution(url, count_command) as counting:
            counts.append(read_count(counting, timeout_s))
    compare_counts(url, execution.total, counts, params["max_bundle_size"])


def read_count(execution, timeout_s):
    """Return the result of a query with `count_flag`. The server has kept its messages, so it can be read late."""
    for _ in execution.read_chunks(timeout_s):
        pass
    return execution.total


def compare_counts(url, received, counts, bundle_size):
    """Raise `QueryError` if fewer answers have arrived than each count has found. Warn of any other difference."""
    facts = f"the server at {url} has sent {received} answers, but has counted {' and then '.join(map(str, counts))}"
    if received < min(counts):
        advice = (
            "Each retry of split asks for smaller bundles, so allow two retries: --set retries=2."
            if bundle_size > 1
            else "Even single answers were lost, so exclude the longest expressions, or check the server."
        )
        raise QueryError(
            f"The result is incomplete: {facts}. It drops bundles of answers that are too large, "
            f"and this attempt had bundles of {bundle_size}. {advice}"
        )
    if any(count != received for count in counts):
        warn(f"The knowledge base has probably changed during the query: {facts}. The job ranks those that were sent.")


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
