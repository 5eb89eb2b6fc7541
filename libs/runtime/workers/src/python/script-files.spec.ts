// @tier ci
import type { Inspection } from '../ports/script.js';
import { createBundle } from '../testing/bundle.js';
import { useWorkers } from '../testing/runtime-harness.js';
import { benchHarness } from '../testing/bench-harness.js';
import { type ReceivedOutput, mapRange, runPart } from '../testing/runtime-parts.js';

const files: Readonly<Record<string, string>> = {
  'steps/__init__.py': 'from .more import reduce\nfrom functools import reduce as combine\n',
  'steps/more.py': 'def reduce(key, values): return sum(values)\n',
  'app/near.py': 'def gather(results): return list(results)[::-1]\n',
};

describe('the functions of a Python script', () => {
  let folder: string;
  beforeAll(async () => {
    folder = await createBundle(files);
  });
  const { fresh, load } = useWorkers(benchHarness);

  const code = (text: string) => ({ language: 'python', filename: 'app/job.py', text }) as const;
  const inspect = async (text: string, inBundle = false): Promise<string[] | Inspection['fault']> => {
    const { worker } = await fresh();
    const { functions, fault } = await worker.inspect(code(text), inBundle ? folder : undefined);
    return fault ?? Object.entries(functions ?? {}).flatMap(([name, isDefined]) => (isDefined ? [name] : []));
  };
  const map = async (text: string, buckets = 0): Promise<ReceivedOutput> => {
    const { worker } = await load(code(text));
    return runPart(worker, mapRange(0, 2, buckets));
  };

  it('are only those that the script defines itself', async () => {
    const imports = 'from functools import reduce\nfrom operator import add as combine\nimport os as gather\n';
    expect(await inspect(`${imports}def map(item): return item\n`)).toEqual(['map']);
    expect(await inspect(`${imports}def reduce(key, values): return 1\nmap = reduce\n`)).toEqual(['map', 'reduce']);
    const pairs = await map(`${imports}def map(item): return [("k", item)]\n`, 1);
    expect(pairs.pairs.map(([, line]) => line)).toEqual(['["k",0]', '["k",1]']);
  });

  it('may be defined in other files of its bundle', async () => {
    const text = 'from steps import *\nfrom .near import gather, split\ndef map(item): return item\n';
    expect(await inspect(text, true)).toEqual(['map', 'reduce', 'gather']);
    expect(await inspect(text)).toEqual(['map']);
  });

  it('may include map_item instead of map, so that the built-in map stays available', async () => {
    const text = 'def map_item(item): return sum(map(int, str(item + 10)))\n';
    expect(await inspect(text)).toEqual(['map']);
    expect((await map(text)).lines).toEqual(['1', '2']);
  });

  it('include map_item if the name map is bound to data', async () => {
    expect((await map('map = {0: 5, 1: 6}\ndef map_item(item): return map[item]\n')).lines).toEqual(['5', '6']);
  });

  it('have a hint if they hide the built-in map', async () => {
    for (const parameters of ['item', 'item, params']) {
      const { failures } = await map(`def map(${parameters}): return sum(map(int, str(item.real + 10)))\n`);
      expect(failures).toMatchObject([0, 1].map((item) => ({ item, hint: expect.stringContaining('map_item') })));
    }
  });

  it('are found after a byte order mark', async () => {
    const text = '\ufeffdef map(item): return item\n';
    expect(await inspect(text)).toEqual(['map']);
    expect((await map(text)).lines).toEqual(['0', '1']);
  });
});
