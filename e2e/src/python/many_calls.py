"""Submits 1,000 calls while a test kills a node. The calls from number 500 on wait while the file GATE exists."""

import json
import os
import time

from das_node import Cluster, worker

GATE = os.environ['GATE']


def square(number):
    # A lock cannot be the gate: a part that waits for a lock is not divided, so other nodes could stay idle.
    while number >= 500 and os.path.exists(GATE):
        time.sleep(0.1)
    # A result of this size passes through shared memory.
    return number * number, worker.job, bytes(100_000)


completions = []
with Cluster() as cluster:
    futures = [cluster.submit(square, number) for number in range(1000)]
    for future in futures:
        future.add_done_callback(completions.append)
results = [future.result() for future in futures]
wrong = [number for number, (value, _, _) in enumerate(results) if value != number * number]
print(json.dumps({'wrong': wrong, 'completions': len(completions), 'jobs': len({job for _, job, _ in results})}))
