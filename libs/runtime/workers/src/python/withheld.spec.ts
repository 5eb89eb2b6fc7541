// @tier ci
import type { Work } from '../ports/work.js';
import { benchHarness } from '../testing/bench-harness.js';
import { useWorkers } from '../testing/runtime-harness.js';
import { createPythonJob, mapRange, runPart } from '../testing/runtime-parts.js';

const { fresh, load } = useWorkers(benchHarness);
const env = { DAS_WITHHELD_VARIABLES: 'DRY_RUN ?DEBUG OF_NODE USERNAME', OF_NODE: 'set' };
const cause = /reads the environment variable (\w+), which the caller has/;

/** Returns the results, and the variable that has failed each other item for good. */
async function run(text: string, part: Work) {
  const { worker } = await load({ ...createPythonJob(`import os\n${text}\n`), env });
  const { lines, failures } = await runPart(worker, part);
  return {
    lines,
    failed: failures.map(({ message, retry }) => (retry === false && cause.exec(message)?.[1]) || message),
  };
}

it('fails each read by name, before `except Exception` can choose a default', async () => {
  const text = `
from multiprocessing.pool import ThreadPool
reads = [
    lambda: os.environ['DRY_RUN'], lambda: os.environ.get('DRY_RUN'), lambda: 'DRY_RUN' in os.environ,
    lambda: os.getenv('DRY_RUN'), lambda: os.getenvb(b'DRY_RUN'), lambda: os.environ.setdefault('DRY_RUN', ''),
    lambda: os.path.expandvars('$DRY_RUN'), lambda: os.getenv('DEBUG'),
]
refunds = []
def map(item, params):
    if item == 8: return ThreadPool(1).apply(os.getenv, ['DRY_RUN'])
    if item == 9: return [refunds, os.getenv('OF_NODE'), os.getenv('OTHER'), os.getenv('DAS_WITHHELD_VARIABLES')]
    try: reads[item]()
    except Exception: pass
    refunds.append(item)`;
  expect(await run(text, mapRange(0, 10))).toEqual({
    failed: [...Array.from({ length: 7 }, () => 'DRY_RUN'), 'DEBUG', 'DRY_RUN'],
    lines: ['[[],"set",null,null]'],
  });
});

const caught = (kind: string, end: string): string =>
  `${kind} map(item):\n    try: item == 1 and os.getenv('DRY_RUN')\n    except: pass\n    ${end} item`;
const overlapping = { ...mapRange(0, 3), overlap: { runningMax: 1, startedMax: 1 } } as Work;

it.each([
  ['def', 'return', mapRange(0, 3), '0'],
  ['def', 'yield', mapRange(0, 3), '[0]'],
  ['async def', 'return', overlapping, '0'],
  ['async def', 'yield', overlapping, '[0]'],
])('fails the item that catches the error, and all later ones: %s with %s', async (kind, end, part, first) => {
  expect(await run(caught(kind, end), part)).toEqual({ lines: [first], failed: ['DRY_RUN', 'DRY_RUN'] });
});

it('lets a package read the variables for debugging, and set defaults', async () => {
  const text = `
ask = eval(compile('lambda how, name: how(name, "none")', '/venv/site-packages/tool.py', 'eval'))
def map(item):
    return ask(*[(os.getenv, 'DEBUG'), (os.getenv, 'DRY_RUN'), (os.environ.setdefault, 'DRY_RUN')][item])`;
  expect(await run(text, mapRange(0, 3))).toEqual({ lines: ['"none"', '"none"'], failed: ['DRY_RUN'] });
});

it('lets the standard library look for the name of the user', async () => {
  const text = `import getpass\ndef map(item):\n    os.environ.clear()\n    try: getpass.getuser()\n    except Exception: pass`;
  expect(await run(text, mapRange(0, 1))).toEqual({ lines: ['null'], failed: [] });
});

it('does not load a script that reads a withheld variable at its top', async () => {
  const text = `import os\ntry: os.environ['DRY_RUN']\nexcept: pass\ndef map(item): pass\n`;
  const { worker } = await fresh();
  expect((await worker.load({ ...createPythonJob(text), env }))?.message).toMatch(cause);
});
