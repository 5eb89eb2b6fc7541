"""Celery with Redis. Arguments: jobs, slots, `single` (a group of tasks) or `batch` (chunks)."""
import subprocess
import sys

from celery import group
from celery_tasks import handle_item
from work import measure

SLOTS, MODE = sys.argv[2], sys.argv[3]
# By default, the client of a group looks for results only every 0.5 s.
WAIT = {'timeout': 300, 'interval': 0.005}


def run(task, items):
    if MODE == 'single':
        return group(handle_item.s(task, item) for item in items).apply_async().get(**WAIT)
    size = max(1, -(-len(items) // 16))
    chunks = handle_item.chunks(((task, item) for item in items), size).apply_async().get(**WAIT)
    return [result for chunk in chunks for result in chunk]


command = [sys.executable, '-m', 'celery', '-A', 'celery_tasks', 'worker', '-c', SLOTS, '-l', 'ERROR', '--without-gossip']
worker = subprocess.Popen(command, cwd=sys.path[0], stdout=subprocess.DEVNULL)
try:
    measure(run)
finally:
    worker.terminate()
    worker.wait(timeout=30)
