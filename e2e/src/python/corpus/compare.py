"""Runs the programs of `*.txt` with a local pool and with das_node, and prints where their outputs differ.

Usage: compare.py FOLDER KEYWORDS [FILES [PATTERN]]. KEYWORDS is JSON for `Cluster`, or `subprocess` for a pool
without a cluster. FILES is a glob for other files with programs, and PATTERN selects titles.

A program begins with `## title`, and a further file with `#: path`. It finds `Pool` and an instance `pool` among the
built-ins. After `[serial]` in the title, the truth is a serial loop, because the standard pool differs from it or
fails. `[warns: pattern]` marks an accepted difference. `[not in a sandbox]` marks a program that needs its files.
`[falls back: pattern]` marks one that a remote node must return. If `labels` leave no other node, it fails with that reason.
`[needs a cluster]` marks one whose subject is the queue of a pool, or the replacement of its workers.
"""
import builtins
import concurrent.futures.process
import faulthandler
import functools
import json
import multiprocessing
import os
import re
import sys
import types
import warnings
from pathlib import Path

from das_node import Cluster, DasWarning, Executor
from subprocess_pool import SubprocessPool

SIDE_BY_SIDE = 4
PROGRAM_SECONDS = 120


class Serial(concurrent.futures.Executor):
    def __init__(self, max_workers=None, initializer=int, initargs=()):
        initializer(*initargs)

    def submit(self, fn, /, *args, **kwargs):
        future = concurrent.futures.Future()
        try:
            future.set_result(fn(*args, **kwargs))
        except Exception as error:
            future.set_exception(error)
        return future


def read_programs(files, pattern):
    texts = (path.read_text() for path in sorted(Path(__file__).parent.glob(files)))
    programs = (part.partition('\n') for text in texts for part in re.split(r'^## ', text, flags=re.M)[1:])
    return {title: text for title, _, text in programs if re.search(pattern, title)}


def show_warning(message, category, filename, lineno, *_):
    # The notes of the cluster have no line. They depend on the load, and not on the program.
    if category is DasWarning and lineno:
        print('warning:', message)


def become_program(folder, text, create_pool):
    """Turns this forked process into a run of `python main.py`. This saves the start of an interpreter."""
    parts = re.split(r'^#: (.*)\n', '#: main.py\n' + text, flags=re.M)
    for name, content in zip(parts[1::2], parts[2::2]):
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(content)
    os.chdir(folder)
    for stream, name in enumerate(('.out', '.err'), 1):
        os.dup2(os.open(f'{folder}{name}', os.O_WRONLY | os.O_CREAT), stream)
    faulthandler.dump_traceback_later(PROGRAM_SECONDS, exit=True)
    sys.path[0], warnings.showwarning = str(folder), show_warning
    main = sys.modules['__main__'] = types.ModuleType('__main__')
    main.__file__ = str(folder / 'main.py')
    builtins.Pool = create_pool()
    builtins.pool = builtins.Pool(2)
    exec(compile(parts[2], main.__file__, 'exec'), vars(main))
    builtins.pool.shutdown()
    sys.exit()


def run_all(runs):
    """Returns the exit code of each run."""
    running, codes = {}, {}
    while runs or running:
        if runs and len(running) < SIDE_BY_SIDE:
            run = runs.pop()
            running[os.fork() or become_program(*run)] = run[0]
        else:
            process, status = os.wait()
            codes[running.pop(process)] = status
    return codes


def explain(title, local, das, codes, is_remote):
    """Returns what is wrong with a program, if anything."""
    expected, actual = (Path(f'{folder}.out').read_text() for folder in (local, das))
    if is_remote and (reason := re.search(r'\[falls back: (.*?)\]', title)):
        errors = Path(f'{das}.err').read_text()
        return None if codes[das] and re.search(reason[1], errors) else f'## {title}\nactual: {actual}\n{errors[-2500:]}'
    warning = re.search(r'\[warns: (.*)\]', title)
    is_right = re.search(f'^warning: .*{warning[1]}', actual, re.M) if warning else actual == expected
    if not (is_right and expected) or codes[local] or codes[das]:
        errors = ''.join(Path(f'{folder}.err').read_text()[-2500:] for folder in (local, das))
        return f'## {title}\nexpected: {expected}\nactual: {actual}\n{errors}'


def main(root, keywords, files='*.txt', pattern=''):
    multiprocessing.set_start_method('fork')
    has_cluster = keywords != 'subprocess'
    root, keywords = Path(root).absolute(), json.loads(keywords) if has_cluster else {}
    programs = read_programs(files, pattern)
    titles = [title for title in programs if not (keywords.get('sandbox') and '[not in a sandbox]' in title)]
    titles = [title for title in titles if has_cluster or '[needs a cluster]' not in title]

    def create_pool():
        return functools.partial(Executor, cluster=Cluster(**keywords)) if has_cluster else SubprocessPool

    folders = {title: (root / f'local-{index}', root / f'das-{index}') for index, title in enumerate(titles)}
    runs = []
    for title, (local, das) in folders.items():
        truth = Serial if '[serial]' in title else concurrent.futures.ProcessPoolExecutor
        runs.append((local, programs[title], lambda truth=truth: truth))
        runs.append((das, programs[title], create_pool))
    codes = run_all(runs)
    problems = [problem for title in titles if (problem := explain(title, *folders[title], codes, 'labels' in keywords))]
    print(*problems, f'{len(titles) - len(problems)} of {len(titles)} programs agree', sep='\n')
    return bool(problems)


sys.exit(main(*sys.argv[1:]))
