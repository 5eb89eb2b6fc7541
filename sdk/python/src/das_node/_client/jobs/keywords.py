"""Do not edit: `node tools/generate-docs.mjs` generates this module from the schema of job options."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import TypedDict

from das_node._transfer.modules import Modules
from das_node.errors import publish


@publish
class Options(TypedDict, total=False):
    """The keywords that `Cluster`, `Cluster.map` and `Executor` share. None is the same as an omitted keyword.

    The limit `max_workers` applies separately to each running `map` of a `Cluster`, and to its calls of
    `submit` as a whole. In an `Executor`, all calls share one limit.

    Attributes:
        sandbox: With True, calls are isolated, and get only the files and environment variables that you name
            (default: False on Linux, unless the administrator of the cluster has changed that; True on other systems).
        include: Further files and folders that other machines may read. Append `:rw` to a path to let them change
            it too. A sandbox gets copies in its working directory.
        hosts: Machines that you reach with SSH, and that also run calls, such as `['lab1', '8/bob@lab2']`. A number
            before a slash is the number of workers. `:` is your own machine, so `'0/:'` gives it no workers.
        modules: For a sandbox. `'auto'` sends the modules of your project. A list adds modules, files and folders.
            `()` sends none.
        venv: For a sandbox: the path of a virtual or conda environment that exists on the nodes. In a cluster that
            other machines can reach, each node must permit that folder with DAS_ALLOW_READ (default: none).
        network: Allow a sandbox job to use the network of the nodes (default: only jobs outside a sandbox have the
            network).
        env: The only environment variables of the calls, besides basic ones such as PATH and HOME; logs hide their
            values, and the cluster encrypts them. Without it, other machines take part only after a decision on your
            variables. In a sandbox, Python code fails if it reads a variable that you have, but omit here. The value
            None withholds one on purpose (names with values, names of variables of this process, or `'all'` for all
            except those of your machine; default: outside a sandbox, the variables of your shell).
        read: Folders or files of the nodes that a sandbox may read (default: none; outside a sandbox, all that you
            may read).
        write: Folders of the nodes that a sandbox, or a command that uses the programs of a host, may read, write
            and create (default: none; in other jobs, all that you may write).
        retries: Number of retries of a call after an error, a crash or a timeout (0 to 100; default: none).
        retry_delay: Pause before the first retry, which doubles with each retry up to a day, and varies by 20 % for
            each job and call (a number of seconds; 0 to 86400; default: the first retry starts at once, and later
            pauses grow from 1 to 60 seconds).
        call_timeout: Time after which a call is stopped with `CallTimeout` if it has neither ended nor called
            `worker.progress()`. Each `worker.progress()` starts this time again (a number of seconds; 0.1 to 86400;
            default: none).
        cpus: Number of cores that are reserved for each worker, and the value of OMP_NUM_THREADS (1 to 4096;
            default: 1).
        gpus: Number of GPUs that each worker has for itself (0 to 64; default: 0).
        labels: Run calls only on nodes with these labels, which an administrator sets with DAS_LABELS. For example,
            `{'gpu': ['a100', 'h100']}` accepts both values, `{'gpu': []}` accepts any value, and `{'name': 'lab1'}`
            selects one node (default: all nodes).
        priority: Weight of the job when several jobs compete for the cores (1 to 1000; default: 100).
        items_per_slot: Number of calls that each worker runs at the same time, for calls that mostly wait. Up to
            `max_workers` times this many calls then run at once (1 to 200; default: 1).
        rate: Maximum rate at which calls start on all machines together, retries included, such as `100/s`, `20/m`
            or `500/h`. The rate of a `Cluster` holds for all its calls and jobs, and for all processes whose cluster
            has the same `name`. Any other rate limits its job further (default: no limit).
        quotas: Limits that all your calls and jobs with the same key share, such as `[{'key': 'stripe', 'rate':
            '25/s', 'concurrency': 5}]`. The newest job sets the values. Up to seven apply, including those of the
            `Cluster` (default: none).
        tenant: Customer for whom the job runs; all your jobs with the same tenant count as one when jobs share the
            slots (default: none).
        tenant_concurrency: Number of calls of each tenant that run at the same time. With 1, the jobs of `run` and
            `enqueue` start in the order of their submission. The value of a `Cluster` applies only to work with a
            `tenant` (1 to 100000; default: no limit).
        tenant_rate: Like `tenant_concurrency`, for the rate at which the calls of each tenant start, such as `5/s`
            (default: no limit).
        speculative_attempts: Start an unusually slow call a second time if a core is free; the first result counts
            (default: on for a sandbox job without `network`, writable folders, `gpus` and `rate`; otherwise off).
        items_per_part: Number of calls that the cluster gives to a worker as one batch (1 to 1000000; default:
            adjusted to batches of about 1 s).
        memory: Memory limit for each worker, including its child processes. The memory is also reserved, so a
            machine with 16 GiB runs at most two workers with `6G` (bytes, or a size such as '4G'; 32M to 1T; default:
            the node's limit).
        cpu_time: CPU time limit for one call, rounded to seconds (a number of seconds; 1 to 86400; default: none).
        max_time: Time limit for one call. Unlike `call_timeout`, it also stops a call that reports progress (a
            number of seconds; 0.1 to 86400; default: none).
        processes: Maximum number of processes and threads of a worker at the same time (1 to 32768; default: the
            node's limit).
        file_size: Size limit for each written file (bytes, or a size such as '4G'; 1K to 1T; default: the node's
            limit).
        scratch: With a sandbox: size limit for all files of a worker, except its output files (bytes, or a size
            such as '4G'; 1M to 1T; default: the node's limit).
        item_output: Size limit for one result of a script that `Cluster.run` submits, as JSON. Large results of
            calls count towards `output_size` instead (bytes, or a size such as '4G'; 1 to 16M; default: 16M).
        output_size: Size limit for a large result of one call, together with the data of its `worker.put` (bytes,
            or a size such as '4G'; 1 to 1T; default: 10G).
        log_size: Size limit for the printed output of one batch of calls (bytes, or a size such as '4G'; 0 to 64M;
            default: 1000000).
        log_rate: Maximum number of lines that one batch of calls prints per second (1 to 100000; default: 20000, or
            4000 for `Cluster.run`).
    """

    sandbox: bool | None
    include: Sequence[str | Path] | None
    hosts: str | Sequence[str] | None
    modules: Modules | None
    venv: str | Path | None
    network: bool | None
    env: Mapping[str, str | None] | Sequence[str] | None
    read: Sequence[str | Path] | None
    write: Sequence[str | Path] | None
    retries: int | None
    retry_delay: float | None
    call_timeout: float | None
    cpus: int | None
    gpus: int | None
    labels: Mapping[str, str | Sequence[str]] | None
    priority: int | None
    items_per_slot: int | None
    rate: str | None
    quotas: Sequence[Mapping[str, str | int | None]] | None
    tenant: str | None
    tenant_concurrency: int | None
    tenant_rate: str | None
    speculative_attempts: bool | None
    items_per_part: int | None
    memory: int | str | None
    cpu_time: float | None
    max_time: float | None
    processes: int | None
    file_size: int | str | None
    scratch: int | str | None
    item_output: int | str | None
    output_size: int | str | None
    log_size: int | str | None
    log_rate: int | None


# The field of a submission that each keyword sets, and the unit of its value.
FIELDS = {
    'name': ('name', 'text'),
    'venv': ('venv', 'path'),
    'network': ('network', 'switch'),
    'env': ('env', 'variables'),
    'read': ('read', 'paths'),
    'write': ('write', 'paths'),
    'retries': ('retries', 'count'),
    'retry_delay': ('retryDelayMs', 'duration'),
    'call_timeout': ('timeoutMs', 'duration'),
    'cpus': ('cpus', 'count'),
    'gpus': ('gpus', 'count'),
    'labels': ('placement', 'labels'),
    'priority': ('priority', 'count'),
    'max_workers': ('concurrency', 'count'),
    'items_per_slot': ('itemsPerSlot', 'count'),
    'rate': ('rate', 'rate'),
    'quotas': ('quotas', 'quotas'),
    'tenant': ('tenant', 'text'),
    'tenant_concurrency': ('perTenant.concurrency', 'count'),
    'tenant_rate': ('perTenant.rate', 'rate'),
    'delay': ('delayMs', 'duration'),
    'start_at': ('startAt', 'time'),
    'speculative_attempts': ('speculativeAttempts', 'toggle'),
    'items_per_part': ('itemsPerPart', 'count'),
    'memory': ('limits.memoryBytes', 'size'),
    'cpu_time': ('limits.cpuMs', 'duration'),
    'max_time': ('limits.wallMs', 'duration'),
    'processes': ('limits.processes', 'count'),
    'file_size': ('limits.fileBytes', 'size'),
    'scratch': ('limits.scratchBytes', 'size'),
    'item_output': ('limits.itemOutputBytes', 'size'),
    'output_size': ('limits.outputFileBytes', 'size'),
    'log_size': ('limits.logBytes', 'size'),
    'log_rate': ('limits.logLinesPerSecond', 'count'),
}
