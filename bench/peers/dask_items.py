"""Dask with a local cluster of processes. Arguments: jobs, slots, `single` (client.map) or `batch` (a bag)."""
import os
import sys
from functools import partial
from itertools import count

import dask.bag
from distributed import Client, LocalCluster
from work import handle, measure

SLOTS, MODE = int(sys.argv[2]), sys.argv[3]

runs = count()


def handle_in_run(run, task, item):
    """Dask returns stored results of equal tasks. The number of the run makes the tasks different."""
    return handle(task, item)


def main():
    dask.config.set(temporary_directory=os.environ['PEERS_FOLDER'])
    with LocalCluster(n_workers=SLOTS, threads_per_worker=1, dashboard_address=None) as cluster, Client(cluster) as client:

        def run(task, items):
            work = partial(handle_in_run, next(runs), task)
            if MODE == 'single':
                return client.gather(client.map(work, items, pure=False))
            return dask.bag.from_sequence(items, npartitions=min(len(items), 16 * SLOTS)).map(work).compute()

        measure(run)


if __name__ == '__main__':
    main()
