import type { JobEvent } from '@das/contracts';
import { FakeClock } from '@das/testing';
import { BatchWriter, ItemPrinter } from './item-printer.js';
import { LivePrinter } from './live-printer.js';

function setUp(keepsOrder = false) {
  const clock = new FakeClock();
  let text = '';
  const writer = new BatchWriter({
    stdout: async (bytes) => {
      text += Buffer.from(bytes).toString();
    },
  });
  const printer = new ItemPrinter(writer, () => {
    throw new Error('no objects');
  });
  const live = new LivePrinter(printer, {
    clock,
    keepsOrder,
    note: (note) => (text += `(${note})`),
    onError: () => undefined,
  });
  const add = (item: number, from: number, piece: string, run = 'r') =>
    live.add({ run, pieces: [{ item, stream: 'stdout', from, base64: btoa(piece) }] } as Extract<
      JobEvent,
      { event: 'output' }
    >);
  const end = (item: number, stdout: string, run = 'r') => live.print([{ item, output: { stdout, stderr: '', run } }]);
  const read = async () => (await live.print([]), text);
  return { clock, add, end, read };
}

it('prints whole lines at once, and takes from the result what no event has brought', async () => {
  const { add, end, read } = setUp();
  add(0, 0, 'a\nb');
  expect(await read()).toBe('a\n');
  add(0, 3, 'c\n');
  add(0, 7, 'e\n');
  expect(await read()).toBe('a\nbc\n');
  await end(0, 'a\nbc\nd\ne\nf');
  add(0, 5, 'd\n');
  expect(await read()).toBe('a\nbc\nd\ne\nf');
});

it.each([
  [false, 'late\n', 'late\nfirst\n'],
  [true, '', 'first\nlate\n'],
])(
  'lets the lines of a later item wait for a second, or with -k (%s) for the earlier items',
  async (keepsOrder, early, all) => {
    const { clock, add, end, read } = setUp(keepsOrder);
    add(1, 0, 'late\n');
    expect(await read()).toBe('');
    clock.advance(1_000);
    expect(await read()).toBe(early);
    await end(0, 'first\n');
    expect(await read()).toBe(all);
  },
);

it.each([true, false])(
  'says that an item runs again, and prints all of its last run (events: %s)',
  async (hasEvents) => {
    const { add, end, read } = setUp();
    add(0, 0, 'a\n', 'old');
    await read();
    if (hasEvents) add(0, 0, 'a\n');
    await end(0, 'a\nb\n');
    expect(await read()).toBe('a\n(item 1 runs again, so its lines can repeat)a\nb\n');
  },
);
