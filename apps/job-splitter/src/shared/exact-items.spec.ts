import { keepPlain, toPlainItems } from './exact-items.js';

const exact = ' {"$exact":"gAU=","value":["a\u2028",{"b":1}]}';
const show = (text: string): string => Buffer.from(toPlainItems(Buffer.from(text))).toString();

it('shows the JSON of each item that has an exact form', () => {
  expect(show(`${exact}\n1\n${exact}\n`)).toBe('["a\u2028",{"b":1}]\n1\n["a\u2028",{"b":1}]\n');
});

it('leaves a line of the input as data, although it imitates that form', () => {
  expect(show(`${keepPlain(exact)}\n`)).toBe(`${exact.trimStart()}\n`);
});
