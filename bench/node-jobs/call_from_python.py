"""`python3 call_from_python.py SECONDS BYTES CALLERS` prints the one-item jobs per second that the Python client runs."""

import sys
import time
from concurrent.futures import ThreadPoolExecutor

import das_node

seconds, size, callers = float(sys.argv[1]), int(sys.argv[2]), int(sys.argv[3])


def call(cluster: das_node.Cluster, end: float) -> int:
    jobs = 0
    while time.monotonic() < end:
        job = cluster.run('length.py', items=['x' * size], share_workers=True, items_per_slot=50)
        if list(job.results()) != [size]:
            raise RuntimeError(f'job {job.id} has a wrong result')
        jobs += 1
    return jobs


def measure(cluster: das_node.Cluster) -> int:
    start = time.monotonic()
    with ThreadPoolExecutor(callers) as threads:
        jobs = sum(threads.map(lambda _: call(cluster, start + seconds), range(callers)))
    return round(jobs / (time.monotonic() - start))


with das_node.Cluster(sandbox=True) as opened:
    measure(opened)
    print(measure(opened))
