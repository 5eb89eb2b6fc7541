// @tier ci
import { needs } from '@das/testing/run';
import type { Work } from '../ports/work.js';
import { benchHarness } from '../testing/bench-harness.js';
import { useWorkers } from '../testing/runtime-harness.js';
import {
  createPages,
  createPythonJob,
  mapItems,
  mapRange,
  runPart,
  splitWork,
  step,
} from '../testing/runtime-parts.js';

needs('numpy');
const { load } = useWorkers(benchHarness);
const overlap = { runningMax: 3, startedMax: 9 };

/** Runs the parts in one new worker. */
async function run(text: string, ...parts: Work[]) {
  const { worker } = await load(createPythonJob(`import random, numpy as np\n${text}\n`));
  const outputs = [];
  for (const part of parts) outputs.push(await runPart(worker, part));
  const failures = outputs.flatMap((output) => output.failures.map(({ message }) => message));
  return { lines: outputs.flatMap(({ lines }) => lines), failures, last: outputs.at(-1)! };
}

const writeModule = `import sys, tempfile; sys.path.append(tempfile.mkdtemp())
open(sys.path[-1] + '/sim.py', 'w').write('import random, numpy\\nrandom.seed(1)\\nrng = numpy.random.default_rng(1)')`;

it.each([
  ['random.seed(42)', 'random.gauss(0, 1)'],
  ['np.random.seed(42)', 'np.random.normal()'],
  ['np.random.set_state(np.random.RandomState(1).get_state())', 'np.random.rand()'],
  ['rng = np.random.default_rng(42)', 'rng.random()'],
  ['streams = {"a": [random.Random(1)]}', 'streams["a"][0].random()'],
  ['draw = (lambda state: lambda: state.rand())(np.random.RandomState(1))', 'draw()'],
  ['seeds = np.random.SeedSequence(7)', 'np.random.default_rng(seeds.spawn(1)[0]).random()'],
  ['data, model = np.random.SeedSequence(2**127).spawn(2)', 'np.random.default_rng(model.spawn(1)[0]).random()'],
  [writeModule, '__import__("sim").rng.random() + random.random()'],
])('gives each item its own numbers, the same in each worker: %s', async (top, expression) => {
  const text = `${top}\ndef map(item): return ${expression}`;
  const whole = await run(text, mapRange(0, 6));
  const first = await run(text, mapRange(0, 3));
  const second = await run(text, mapRange(3, 6));
  expect(new Set(whole.lines).size).toBe(6);
  expect([...first.lines, ...second.lines]).toEqual(whole.lines);
});

it('gives other numbers to another item at the same position, and after another seed', async () => {
  const create = (seed: number) => `random.seed(${seed})\ndef map(item): return random.random()`;
  const { lines } = await run(create(1), mapItems(['"a"']), mapItems(['"b"']));
  expect(new Set([...lines, ...(await run(create(2), mapItems(['"a"']))).lines]).size).toBe(3);
});

it('keeps the seed that an item sets, also across an import', async () => {
  const draw = 'random.seed(item); own = np.random.default_rng(item); import colorsys, wave';
  const equal =
    'random.random() == random.Random(item).random() and own.random() == np.random.default_rng(item).random()';
  const { lines } = await run(`random.seed(9)\ndef map(item):\n    ${draw}\n    return ${equal}`, mapRange(0, 2));
  expect(lines).toEqual(['true', 'true']);
});

it('keeps the numbers of a sequence of seeds, and those of its children for each item', async () => {
  const text = `create = lambda: np.random.SeedSequence(7)
root, children = create(), create().spawn(2000)
draw = lambda seed: np.random.default_rng(seed).random()
def map(n): return draw(root) == draw(create()) and draw(children[n].spawn(1)[0]) == draw(create().spawn(2)[n].spawn(1)[0])`;
  expect((await run(text, mapRange(0, 2))).lines).toEqual(['true', 'true']);
});

it('leaves code without a seed alone', async () => {
  expect((await run('import das\ndef map(item): return len(das._streams.sources)', mapRange(0, 1))).lines).toEqual([
    '0',
  ]);
});

it('keeps no generator that the load has dropped', async () => {
  const text = 'import weakref\nis_freed = weakref.ref(random.Random(1))() is None\ndef map(item): return is_freed';
  expect((await run(text, mapRange(0, 1))).lines).toEqual(['true']);
});

it('gives the steps the same numbers, whatever their worker has run before', async () => {
  const text = `random.seed(1)\ndef split(): return [random.random()]\ndef map(item): return random.random()
def gather(results): return random.random()`;
  const gather = (): Work => ({ ...step, kind: 'gather', merge: false, keyed: false, pages: createPages() });
  expect((await run(text, mapRange(0, 2), splitWork())).last.blocks[0]?.text).toBe('0.13436424411240122\n');
  expect((await run(text, mapRange(0, 2), gather())).last.lines).toEqual((await run(text, gather())).lines);
});

it.each([
  ['random.seed(1)', 'random.random()', 2],
  ['rng = np.random.default_rng(1)', 'rng.random()', 2],
  ['random.seed(1); data = random.random()', 'data', 0],
  ['port = random.random()', 'random.random()', 0],
  ['rng = np.random.default_rng()', 'rng.random()', 0],
])('refuses overlapping items only if they draw from a seeded generator: %s', async (top, expression, failed) => {
  const { failures } = await run(`${top}\ndef map(item): return ${expression}`, { ...mapRange(0, 2), overlap } as Work);
  expect(failures).toEqual(Array(failed).fill(expect.stringContaining('one seeded random generator')));
});

it('refuses more generators than an item can afford', async () => {
  const { failures } = await run('all = [random.Random(n) for n in range(1001)]\ndef map(n): return n', mapRange(0, 1));
  expect(failures).toEqual([expect.stringContaining('default_rng(seeds[item])')]);
});
