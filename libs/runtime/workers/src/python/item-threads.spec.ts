// @tier ci
import type { WorkSink } from '../ports/work.js';
import { benchHarness } from '../testing/bench-harness.js';
import { useWorkers } from '../testing/runtime-harness.js';
import { base, createPythonJob } from '../testing/runtime-parts.js';

const script = `
import das, multiprocessing.pool, threading
from concurrent.futures import ThreadPoolExecutor
executor, older, both = ThreadPoolExecutor(1), multiprocessing.pool.ThreadPool(1), threading.Barrier(2)
pools = []
def read():
    try:
        return [das.context['tenant'], das.is_repeat]
    except RuntimeError as error:
        return str(error)
def map(item):
    if item == 2:
        return pools[0].apply(read)
    pools.append(multiprocessing.pool.ThreadPool(1))
    both.wait()
    seen = [read(), executor.submit(read).result()]
    thread = threading.Thread(target=lambda: seen.append(read()))
    thread.start()
    thread.join()
    both.wait()
    return [*seen, older.apply(read)]
`;

const { load } = useWorkers(benchHarness);

it("gives the threads of overlapping jobs their item's values, and an error if they have no running item", async () => {
  const { worker } = await load(createPythonJob(script));
  worker.places.open(() => undefined);
  async function run(from: number, tenant: string, isRepeat: boolean): Promise<unknown> {
    const outcomes: unknown[] = [];
    const sink: Partial<WorkSink> = {
      addResults: (_, lines) => void outcomes.push(JSON.parse(Buffer.from(lines).toString())),
      addFailure: (_, failure) => void outcomes.push(failure),
    };
    const work = { ...base, job: tenant, context: { tenant }, isRepeat, from, base: 0, runningMax: 2 };
    await worker.places.run(work, { sink: sink as WorkSink, onPrint: () => undefined }).end;
    return outcomes[0];
  }
  const refusal: unknown = expect.stringContaining('belongs to no running item');
  expect(await Promise.all([run(0, 'acme', true), run(1, 'other', false)])).toEqual([
    [...Array<unknown>(3).fill(['acme', true]), refusal],
    [...Array<unknown>(3).fill(['other', false]), refusal],
  ]);
  expect(await run(2, 'third', false)).toEqual(refusal);
});
