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

    Each `map` and each executor is a job of its own. So a limit such as `rate` applies to each of them separately.

    Attributes:
        sandbox: With True, calls have only what you send (default: the policy `sandbox` of the cluster).
        include: Paths that other machines may read, or with :rw change. A sandbox gets them in its working
            directory.
        hosts: Machines that also run the calls, as for `das run -S HOSTS`: `['lab1', '8/bob@lab2']`. They need only
            SSH.
        modules: For a sandbox. `'auto'` sends the modules of your project. A list adds modules, files and folders.
            `()` sends none.
        venv: With a sandbox: virtual or conda environment for the script, a folder that the nodes permit for `read`
            (default: none).
        network: Allow a sandbox job to use the network of the nodes (default: only jobs outside a sandbox have the
            network).
        env: Variables of the job; logs hide their values, and the cluster encrypts them (names with values, or
            names of variables of this process; default: outside a sandbox, the variables of your shell).
        read: Folders or files of the nodes that a sandbox may read (default: none; outside a sandbox, all that you
            may read).
        write: Folders of the nodes that a sandbox may read, write and create (default: none; outside a sandbox, all
            that you may write).
        retries: Number of retries of a failed call (0 to 100; default: one retry after a crash or a timeout, and
            none after an exception).
        retry_delay: Pause before the first retry, which doubles with each retry (seconds; 0 to 10m; default: none,
            then 1s, 2s, up to 60s).
        call_timeout: Time without progress after which an attempt is stopped (seconds; 100ms to 1d; default: none).
        cpus: Number of slots that each worker occupies, and the value of OMP_NUM_THREADS (1 to 4096; default: 1).
        gpus: Number of GPUs that each worker has for itself (0 to 64; default: 0).
        labels: Labels that a node must have (DAS_LABELS, name or id), each with its permitted values, or none for
            any (default: all nodes).
        priority: Weight of the job when jobs share the slots (1 to 1000; default: 100).
        items_per_slot: Number of calls that each worker runs at the same time, if they mostly wait; it multiplies
            `max_workers` (1 to 200; default: 1).
        rate: Maximum number of calls that start in the whole job, retries included, like 100/s, 20/m or 500/h
            (default: no limit).
        speculative_attempts: Start an unusually slow call once more if a slot is free; the first result counts
            (default: on for a sandbox job without `network`, writable folders, `gpus` and `rate`; otherwise off).
        items_per_part: Number of calls in a part (1 to 1000000; default: adjusted to parts of about 1 s).
        memory: Memory limit for a worker and its child processes; the worker occupies the slots for this share of
            its node (bytes, or a size such as '4G'; 32M to 1T; default: the node's limit).
        cpu_time: CPU time limit for one call or step, rounded to seconds (seconds; 1s to 1d; default: none).
        max_time: Time limit for one call or step (seconds; 100ms to 1d; default: none).
        processes: Maximum number of processes and threads of a worker at the same time (1 to 32768; default: the
            node's limit).
        file_size: Size limit for each written file (bytes, or a size such as '4G'; 1K to 1T; default: the node's
            limit).
        scratch: With a sandbox: size limit for all files of a worker, except its output files (bytes, or a size
            such as '4G'; 1M to 1T; default: the node's limit).
        item_output: Size limit for the result of one call, or one line of a step, as JSON (bytes, or a size such as
            '4G'; 1 to 16M; default: 16M).
        output_size: Size limit for the files that one call returns, and for its objects of das.put (bytes, or a
            size such as '4G'; 1 to 1T; default: 10G).
        log_size: Size limit for the printed output of one attempt (bytes, or a size such as '4G'; 0 to 64M;
            default: 1000000).
        log_rate: Maximum number of lines that one attempt prints per second (1 to 100000; default: 4000).
    """

    sandbox: bool | None
    include: Sequence[str | Path] | None
    hosts: str | Sequence[str] | None
    modules: Modules | None
    venv: str | Path | None
    network: bool | None
    env: Mapping[str, str] | Sequence[str] | None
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
