"""Score every answer of one query to a remote DAS server, and rank the best 100.

To use your own score, edit only `score`. The cluster calls the other functions: `split` sends the query and yields an
item per answer, `map` scores one answer without the network, and `gather` ranks the scores.
"""

import heapq
import math
import numbers
import re
import time

BEST = 100
# A symbol of MeTTa, with or without quotes. The first group matches if the symbol begins an expression.
SYMBOL = re.compile(r'(\(\s*)?(?:"((?:[^"\\]|\\.)*)"|([^\s()"]+))')

PARAMS = {
    "url": {"type": "string", "description": "URL of the server, such as http://127.0.0.1:40009"},
    "query": {"type": "string", "default": "(Similarity $a $b)", "description": "the query, in MeTTa"},
    "options": {"type": "object", "default": {}, "description": "further parameters of DAS, such as context"},
    "timeout_s": {"type": "number", "minimum": 1, "default": 120, "description": "longest silence of the server"},
    "cpu_ms": {"type": "number", "minimum": 0, "default": 0, "description": "CPU time for each answer, for benchmarks"},
}


def score(answer):
    """Return a number for one answer. Higher numbers rank first. README.md shows the fields of an answer.

    This score is only an example, and compares spelling: it is the share of letters that neighboring names have in
    common. It does not measure the meaning or the truth of an answer.
    """
    names = [name for group in answer["metta_expressions"] for text in group for name in list_names(text)]
    shares = [compare_letters(one, other) for one, other in zip(names, names[1:])]
    return round(sum(shares) / len(shares), 6) if shares else 0.0


def split(params):
    """Yield the answers as they arrive. An incomplete result raises an error, so `gather` never ranks one."""
    # The imports are here, because `map` needs neither a worker's module `das` nor the package websocket-client.
    import das
    from das_query import stream_answers
    from das_router import FinalError

    try:
        yield from stream_answers(params["url"], params["query"], params["options"], params["timeout_s"])
    except FinalError as error:
        raise das.Fail(str(error)) from None


def map(answer, params):
    """Return the line of the ranking for one answer."""
    started = time.thread_time()
    value = score(answer)
    if not isinstance(value, numbers.Real) or not math.isfinite(value):
        raise TypeError(f"The function score must return a finite number, but it has returned {value!r:.100}.")
    burn_until(started + params["cpu_ms"] / 1000)
    return {
        "score": value,
        "variables": answer["assignment_metta"],
        "expression": " ".join(text for group in answer["metta_expressions"] for text in group),
        "handle": " ".join(handle for group in answer["handles"] for handle in group),
    }


def gather(results):
    """Return the best 100 lines. The order of the answers varies, so it must not decide between equal scores."""
    return heapq.nsmallest(
        BEST, results, key=lambda line: (-line["score"], line["handle"], sorted(line["variables"].items()))
    )


def list_names(expression):
    """Return the arguments of a MeTTa expression at any depth, such as a and b for `(Similarity "a" (Kind b))`."""
    return [quoted or plain for is_head, quoted, plain in SYMBOL.findall(expression) if not is_head]


def compare_letters(one, other):
    """Return the number of common letters divided by the number of all letters (Jaccard index)."""
    letters = set(one) | set(other)
    return len(set(one) & set(other)) / len(letters) if letters else 0.0


def burn_until(cpu_time):
    """Loop until this thread has used `cpu_time` seconds of CPU time. Waiting for a core does not count."""
    while time.thread_time() < cpu_time:
        pass
