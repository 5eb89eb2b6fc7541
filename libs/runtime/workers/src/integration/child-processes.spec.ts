// @tier ci
import { benchHarness } from '../testing/bench-harness.js';
import { useWorkers } from '../testing/runtime-harness.js';
import { createPythonJob, mapRange, runPart } from '../testing/runtime-parts.js';

const script = `
import das, multiprocessing
def double(n):
    das.progress()
    return [n * 2, das.params["x"], __name__, __file__]
def map(item):
    methods = ("spawn", "forkserver", "fork")
    with multiprocessing.get_context(methods[item]).Pool(1) as pool:
        return pool.apply_async(double, [item]).get(20)
`;

const { load } = useWorkers(() => benchHarness({ how: 'bwrap' }));

it('a script can use its functions in its child processes', async () => {
  const { worker } = await load(createPythonJob(script, { x: 'y' }));
  const { lines, failures } = await runPart(worker, mapRange(0, 3));
  expect(failures).toEqual([]);
  expect(lines.map((line) => JSON.parse(line) as unknown)).toEqual(
    [0, 1, 2].map((item) => [item * 2, 'y', 'das_job', 'job.py']),
  );
});

const raising = `
import das, multiprocessing
from das import Retry
list_names = lambda: sorted(name for name in dir(das) if name[0] != '_')
def work(item):
    if item:
        raise Retry('later', after=7)
    return list_names()
def map(item):
    with multiprocessing.get_context('forkserver').Pool(1) as pool:
        return sorted(set(list_names()) - set(pool.apply_async(work, [item]).get(20)))
`;

it('a child process has each name of the module das, and its exceptions keep their meaning', async () => {
  const { worker } = await load(createPythonJob(raising));
  const { lines, failures } = await runPart(worker, mapRange(0, 2));
  expect({ lines, failures }).toMatchObject({ lines: ['[]'], failures: [{ retry: 7_000 }] });
});

const forking = `
import os, sys
def map(item):
    if child := os.fork():
        return os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])
    sys.exit([None, 3, "a message"][item])
`;

it('a child that ends with `sys.exit` has its own exit code, and leaves the worker alive', async () => {
  const { worker } = await load(createPythonJob(forking));
  expect((await runPart(worker, mapRange(0, 3))).lines).toEqual(['0', '3', '1']);
});
