import { DecodeBudget } from './decode-budget.js';

const text = 'x'.repeat(100_000);

/** Passes the content to `decode` as often as the budget allows for 100,000 units, and once more. */
function repeat(content: unknown, budget = new DecodeBudget(0)): void {
  for (let count = 0; count < 42; count++) budget.decode(content, () => ({}));
}

it.each([
  ['a boxed string', Object(text)],
  ['a big integer', 16n ** 100_000n],
  ['a boxed big integer', Object(16n ** 100_000n)],
  ['a URL', new URL(`http://a/${text}`)],
  ['URLSearchParams', new URLSearchParams({ text })],
  ['a RegExp', new RegExp(text)],
  ['an ArrayBuffer', new ArrayBuffer(100_000)],
  ['a Buffer', Buffer.from(text)],
  ['a key', { [text]: 1 }],
  ['the key of an array', Object.assign([], { [text]: 1 })],
  ['the message of an error', Object.assign(new Error(text), { stack: '' })],
  ['a map and a set', new Map([[1, new Set([text])]])],
])('counts the content of %s', (_, content: unknown) => {
  expect(new DecodeBudget(0).decode(content, () => 'decoded')).toBe('decoded');
  expect(() => repeat(content)).toThrow('too much content');
});

it('counts the content that an instance hides', () => {
  const budget = new DecodeBudget(0);
  const instance = budget.decode(text, () => ({}));
  expect(() => repeat(instance, budget)).toThrow('too much content');
});

it('counts what a circular part gets after its first use', () => {
  const budget = new DecodeBudget(0);
  const circle: unknown[] = [];
  circle.push(circle);
  repeat(circle, budget);
  circle.push(text);
  expect(() => repeat(circle, budget)).toThrow('too much content');
});

it('stops counting as soon as it is used up', () => {
  const get = jest.fn();
  const content = [
    ...Array.from({ length: 42 }, () => text),
    Object.defineProperty({}, 'late', { enumerable: true, get }),
  ];
  expect(() => repeat(content)).toThrow('too much content');
  expect(get).not.toHaveBeenCalled();
});
