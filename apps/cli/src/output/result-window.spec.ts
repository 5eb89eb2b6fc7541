import { type ResultForm, ResultWindow, parseOutcome } from './result-window.js';

const take = (window: ResultWindow, line: string): string => window.take(line, parseOutcome(line)!);
const failed = '{"item":1,"error":{"code":"X","message":"m"}}';
const big = '{"item":2,"value":12345678901234567890}';
const error = '"$error":{"code":"X","message":"m","item":1}';

it.each<[ResultForm, string[]]>([
  ['labelled', [`${big}\n`, '{"item":0,"value":"a"}\n', `${failed}\n`]],
  ['json', ['', '"a"\n', `{${error}}\n12345678901234567890\n`]],
  ['rows', ['', '{"item":5,"result":"a"}\n', `{"item":6,${error}}\n{"item":7,"result":12345678901234567890}\n`]],
])('prints results in the form %s', (form, expected) => {
  const window = new ResultWindow(form);
  for (const item of ['5', '6', '7']) window.add(item);
  expect([big, '{"item":0,"value":"a"}', failed].map((line) => take(window, line))).toEqual(expected);
});

it('forgets the oldest items when the caller has printed their results', () => {
  const window = new ResultWindow('json');
  for (const item of ['5', '6', '7']) window.add(item);
  window.forget(2);
  expect([0, 1, 2].map((item) => window.getItem(item))).toEqual(['', '', '7']);
});

it.each([
  [10_000, 1],
  [8, 1024 * 1024],
])('has room for %d items of %d characters, and for more when a result is printed', (count, chars) => {
  const window = new ResultWindow('json');
  let added = 0;
  for (; window.hasRoom; added++) window.add('1'.repeat(chars));
  expect(added).toBe(count);
  take(window, '{"item":1,"value":0}');
  expect(window.hasRoom).toBe(false);
  take(window, '{"item":0,"value":0}');
  expect(window.hasRoom).toBe(true);
});

it('has room for a full batch, however large its items are', () => {
  const window = new ResultWindow('json', 2);
  window.add('x'.repeat(9e6));
  expect(window.hasRoom).toBe(true);
  window.add('1');
  expect(window.hasRoom).toBe(false);
});
