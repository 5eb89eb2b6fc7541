"""The work that bench/peers.mjs gives to each product, and the measurement. The program of each
product calls `measure` with a function that applies `handle` to a list of items and returns the results."""
import json
import os
import re
import sys
import time
from collections import Counter

clock = time.thread_time
WORD = re.compile('[a-z]+')


def handle(task, item):
    """If the task is 'words', counts the words of the file `item`. Otherwise uses `task` milliseconds of CPU time, and
    returns the item."""
    if task == 'words':
        with open(item, encoding='ascii') as file:
            return dict(Counter(WORD.findall(file.read().lower())))
    if task > 0:
        end = clock() + task / 1000
        while clock() < end:
            pass
    return item


def handle_list(task, items):
    """Handles several items in one task."""
    return [handle(task, item) for item in items]


def divide(items, batches):
    """Divides a list into at most `batches` lists of nearly the same length."""
    count = min(batches, len(items))
    return [items[len(items) * n // count : len(items) * (n + 1) // count] for n in range(count)]


def add_counts(results):
    total = {}
    for counts in results:
        for word, count in counts.items():
            total[word] = total.get(word, 0) + count
    return total


def prepare(job):
    """Returns the task of a job, its items, the function that turns its results into the answer, and the right answer."""
    if 'texts' in job:
        folder = job['texts']
        paths = sorted(f'{folder}/{name}' for name in os.listdir(folder) if name.endswith('.txt'))
        with open(f'{folder}/counts.json', encoding='ascii') as file:
            return 'words', paths, add_counts, json.load(file)
    items = list(range(job['items']))
    return job['ms'], items, list, items


def measure(run):
    """Runs the jobs that the command line lists as JSON: [{"ms", "items", "rounds"} or {"texts", "rounds"}]. Before each
    measurement, `run` handles a trivial job that is not measured. Prints the wall times (ms) of the rounds of each job
    as JSON."""
    walls = []
    for job in json.loads(sys.argv[1]):
        task, items, finish, expected = prepare(job)
        run(0, [0, 1])
        times = []
        for _ in range(job['rounds']):
            begin = time.perf_counter()
            answer = finish(run(task, items))
            times.append((time.perf_counter() - begin) * 1000)
            if answer != expected:
                raise SystemExit('wrong results')
        walls.append(times)
    print(json.dumps(walls))
