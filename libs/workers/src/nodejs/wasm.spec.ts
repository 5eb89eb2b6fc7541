// @tier always
import process from 'node:process';
import { filterContract } from '../testing/contract/runtime.contract.js';
import { useWorkers } from '../testing/runtime-harness.js';
import { benchHarness } from '../testing/bench-harness.js';
import { mapItems, mapRange, runPart } from '../testing/runtime-parts.js';
import { assembleModules } from '../testing/wasm-modules.js';
import { NodeRuntime } from './nodejs-runtime.js';

let wasmModules: Awaited<ReturnType<typeof assembleModules>>;
beforeAll(async () => void (wasmModules = await assembleModules()));

const start = () => benchHarness({ runtime: new NodeRuntime(process.execPath) });
const filename = 'filter.wasm';
const lacking = (what: string): string =>
  `a WebAssembly module can only map lines of stdin to lines of stdout; it does not support ${what}`;

filterContract('WebAssembly', start, {
  language: 'wasm',
  filename,
  get identity() {
    return wasmModules.echo;
  },
  cannot: {
    split: lacking('split'),
    reduce: lacking('reduce'),
    gather: lacking('gather'),
    main: lacking('main'),
    hook: lacking('hooks'),
    pairs: lacking('reduce'),
  },
});

describe('a WASI command', () => {
  const { fresh, load } = useWorkers(start);

  const script = (text: string) => ({ language: 'wasm', filename, text }) as const;
  const mood = async (...items: string[]) => {
    const { worker, prints } = await load(script(wasmModules.moody));
    return { ...(await runPart(worker, mapItems(items))), prints };
  };

  it('fails the current item with its error output if it exits with an error code, and maps the other items', async () => {
    const { lines, failures, end, prints } = await mood('1', '3', '2');
    expect([lines, end.kind]).toEqual([['1', '2'], 'ended']);
    const message = 'the module ended with exit code 3: no threes here';
    expect(failures).toEqual([{ item: 1, message, itemText: '3' }]);
    expect(prints()).toBe('no threes here\n');
  });

  it('fails the current item if it traps', async () => {
    const { lines, failures } = await mood('1', '4', '4', '2');
    expect(lines).toEqual(['1', '2']);
    expect(failures.map(({ item, message }) => [item, message])).toEqual([
      [1, 'RuntimeError: unreachable'],
      [2, 'RuntimeError: unreachable'],
    ]);
  });

  it('fails an item whose result is not JSON', async () => {
    const { lines, failures } = await mood('1', '5', '2');
    expect(lines).toEqual(['1', '2']);
    expect(failures).toMatchObject([{ item: 1, message: expect.stringContaining('the result is not JSON') }]);
  });

  it('fails the first item without a result', async () => {
    const { lines, failures } = await mood('1', '9', '2');
    expect(lines).toEqual(['1', '2']);
    expect(failures).toMatchObject([{ item: 1, message: 'the module exited after 1 results for 3 items' }]);
  });

  it('fails the last item if it writes more results than items', async () => {
    const { lines, failures } = await mood('6', '2');
    expect(lines).toEqual(['1']);
    expect(failures).toMatchObject([{ item: 1, message: 'the module wrote more than one result per item (2 items)' }]);
  });

  it('fails the last item if its output has no line break and is invalid or surplus', async () => {
    const invalid = await mood('1', '0');
    expect([invalid.lines, invalid.end.kind]).toEqual([['1'], 'ended']);
    expect(invalid.failures).toMatchObject([{ item: 1, message: expect.stringContaining('the result is not JSON') }]);
    const surplus = await mood('6', '0');
    expect([surplus.lines, surplus.end.kind]).toEqual([['1'], 'ended']);
    expect(surplus.failures).toMatchObject([{ item: 1, message: expect.stringContaining('more than one result') }]);
  });

  it('returns the remaining items after 20 failures', async () => {
    const { failures, received } = await mood(...Array<string>(30).fill('3'));
    expect([failures.length, received]).toEqual([20, 20]);
  });

  it('reports its position if it never exits, and can be killed', async () => {
    const { worker, kill } = await load(script(wasmModules.moody));
    const running = runPart(worker, mapItems(['1', '2', '8']));
    let over = false;
    void running.then(() => (over = true));
    while (worker.readPosition().item !== 2 && !over) await new Promise(setImmediate);
    kill();
    expect((await running).end).toMatchObject({ kind: 'gone', exit: { signal: 'SIGKILL' } });
    expect(worker.readPosition().item).toBe(2);
  });

  it('receives the parameters as arguments', async () => {
    const { worker } = await load({ ...script(wasmModules.argument), params: { a: 1234 } });
    expect((await runPart(worker, mapRange(0, 1))).lines).toEqual(['"a=1234"']);
  });

  it.each([
    ['not WebAssembly', () => Buffer.from('hello').toString('base64'), 'this is not a WebAssembly module'],
    ['a library', () => wasmModules.library, 'it must export _start and memory'],
    ['a torn module', () => wasmModules.echo.slice(0, 200), 'WebAssembly.compile()'],
  ])('is rejected with a message by the inspection and by the load if it is %s', async (_, getText, words) => {
    const text = getText();
    const { worker } = await fresh();
    expect((await worker.inspect(script(text))).fault?.message).toContain(words);
    const failure = await worker.load({ ...script(text), job: 'j', node: 'n', params: {} });
    expect(failure?.message).toContain(words);
  });
});
