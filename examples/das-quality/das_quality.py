"""Score every answer of one query to a remote DAS server, and rank the best 100.

`split` sends the query once and yields an item per answer. `map` scores one answer without the network.
`gather` ranks the scores. A score from 0 to 1 is the share of letters that the names of an answer have in common.
"""

import heapq
import http.client
import json
import time
import urllib.error
import urllib.request

PATH = "/function/query-engine"
ATTEMPTS = 5
PAUSE_S = 0.2
TIMEOUT_S = 10
BEST = 100

PARAMS = {
    "url": {"type": "string", "description": "URL of the server, without a path"},
    "query": {
        "description": "the query, as JSON",
        "default": {
            "atom_type": "link",
            "type": "Similarity",
            "targets": [{"atom_type": "variable", "name": "v1"}, {"atom_type": "variable", "name": "v2"}],
        },
    },
    "cpu_ms": {"type": "number", "minimum": 0, "default": 0, "description": "CPU time for each answer, for benchmarks"},
}
SIMILARITIES = PARAMS["query"]["default"]


def split(params):
    """Send params["query"] (default: all similarities) to params["url"]. Yield one item per answer."""
    query = params.get("query", SIMILARITIES)
    query = json.loads(query) if isinstance(query, str) else query
    wanted = {"query": query, "parameters": {"no_iterator": True, "format": "object"}}
    for assignment, subgraph in ask(params["url"], "query", wanted):
        links = subgraph if isinstance(subgraph, list) else [subgraph]
        yield {"assignment": assignment, "links": links}


def map(item, params):
    """Score one answer. Use params["cpu_ms"] milliseconds of CPU time, so that a benchmark knows the cost."""
    started = time.thread_time()
    words = [name for link in item["links"] for name in names(link)]
    pairs = [likeness(one, other) for one, other in zip(words, words[1:])]
    score = {
        "handle": " ".join(link["handle"] for link in item["links"]),
        "names": words,
        "quality": round(sum(pairs) / len(pairs), 6) if pairs else 0.0,
    }
    burn_until(started + float(params.get("cpu_ms", 0)) / 1000)
    return score


def gather(results):
    """Return the best 100 answers. Equal scores are ordered by handle."""
    return heapq.nsmallest(BEST, results, key=lambda score: (-score["quality"], score["handle"]))


def names(atom):
    """Return the names of all nodes below an atom, from left to right."""
    if "name" in atom:
        return [atom["name"]]
    return [name for target in atom.get("targets", []) for name in names(target)]


def likeness(one, other):
    """Return the number of common letters divided by the number of all letters (Jaccard index)."""
    letters = set(one) | set(other)
    return len(set(one) & set(other)) / len(letters) if letters else 0.0


def burn_until(cpu_time):
    """Loop until this thread has used `cpu_time` seconds of CPU time. Waiting for a core does not count."""
    while time.thread_time() < cpu_time:
        pass


def ask(url, action, wanted):
    """POST one action and return the reply. A remote server can fail, so try up to 5 times with
    pauses of 0.2 s. Each try takes at most 10 s.
    """
    body = json.dumps({"action": action, "input": wanted}).encode()
    for attempt in range(1, ATTEMPTS + 1):
        try:
            return post(url.rstrip("/") + PATH, body)
        except urllib.error.HTTPError as error:
            reason = f"{error.code} {error.read(1000).decode(errors='replace')}"
            if error.code < 500:  # the request is invalid, so a retry does not help
                break
        except (OSError, http.client.HTTPException, ValueError) as error:  # refused, reset, timed out or incomplete
            reason = str(error)
        if attempt < ATTEMPTS:
            time.sleep(PAUSE_S)
    raise RuntimeError(f"{action} at {url} failed after {attempt} attempt(s): {reason}")


def post(url, body):
    """Send one request and return the reply."""
    request = urllib.request.Request(url, data=body, headers={"Content-Type": "application/json"})
    with urllib.request.urlopen(request, timeout=TIMEOUT_S) as response:
        return json.load(response)
