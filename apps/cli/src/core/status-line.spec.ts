import { StatusLine } from './status-line.js';

/** Returns a status line, and a function that returns what a terminal would show. */
function setUp(columns = 80) {
  let written = '';
  const write = (text: string) => (written += text);
  const status = new StatusLine({ write, columns });
  const print = (text: string) => status.printAbove(Buffer.from(text), () => write(text));
  return { status, print, read: () => written.split('\n').map((line) => line.split('\r\x1b[K').at(-1)) };
}

it('stays below results and messages', () => {
  const { status, print, read } = setUp();
  status.set('10 %');
  print('a\n');
  status.printLine('note');
  print('');
  expect(read()).toEqual(['a', 'note', '10 %']);
  status.set(undefined);
  expect(read()).toEqual(['a', 'note', '']);
});

it('never overwrites an unfinished line, and a message begins below it', () => {
  const { status, print, read } = setUp();
  status.set('10 %');
  print('a');
  status.set('20 %');
  print('b');
  expect(read()).toEqual(['ab']);
  status.printLine('note');
  expect(read()).toEqual(['ab', 'note', '20 %']);
});

it.each([
  [8, '12345'],
  [0, '123456789'],
])('fits into %d columns', (columns, shown) => {
  const { status, read } = setUp(columns);
  status.set('123456789');
  expect(read()).toEqual([shown]);
});
