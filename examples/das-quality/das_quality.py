"""Score every answer of one query to a remote DAS server, and rank the best 100.

`split` sends the query and yields an item per answer. `map` scores one answer without the network, and `gather` ranks
the scores. To use another score, edit `map`. The protocol of the server is in das_query.py.
"""

import heapq
import re
import time

BEST = 100
# A symbol of MeTTa, with or without quotes. The first group matches if the symbol begins an expression.
SYMBOL = re.compile(r'(\(\s*)?(?:"((?:[^"\\]|\\.)*)"|([^\s()"]+))')

PARAMS = {
    "url": {"type": "string", "description": "URL of the server, such as http://127.0.0.1:40009"},
    "query": {"type": "string", "default": "(Similarity $a $b)", "description": "the query, in MeTTa"},
    "cpu_ms": {"type": "number", "minimum": 0, "default": 0, "description": "CPU time for each answer, for benchmarks"},
}


def split(params):
    """Yield the answers as they arrive. An incomplete result raises an error, so `gather` never ranks one."""
    # The import is here, so that the workers that only run `map` do not need the package websocket-client.
    from das_query import stream_answers

    yield from stream_answers(params["url"], params["query"])


def map(answer, params):
    """Score one answer from 0 to 1, by the share of letters that its neighboring names have in common.

    README.md shows the fields of an answer. `gather` needs the fields "quality" and "handle" of the result.
    """
    started = time.thread_time()
    names = [name for group in answer["metta_expressions"] for text in group for name in list_names(text)]
    shares = [compare_letters(one, other) for one, other in zip(names, names[1:])]
    burn_until(started + params["cpu_ms"] / 1000)
    return {
        "handle": " ".join(handle for group in answer["handles"] for handle in group),
        "names": names,
        "quality": round(sum(shares) / len(shares), 6) if shares else 0.0,
    }


def gather(results):
    """Return the best 100 answers. Equal scores are ordered by handle, because the order of the answers varies."""
    return heapq.nsmallest(BEST, results, key=lambda score: (-score["quality"], score["handle"]))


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
