import { parseCallerAttributes, parseSignalMask } from './caller-attributes.js';

it.each([
  ['unlimited\n1024\nnone: prio 4', { openFiles: 1_024, ioPriority: 0 }],
  ['8000\n64\nbest-effort: prio 7', { openFiles: 64, ioPriority: 0x40_07 }],
  ['unlimited\nunlimited\nidle', { ioPriority: 0x60_00 }],
  ['unlimited\n64', { openFiles: 64 }],
  [undefined, {}],
])('reads the attributes in %j', (text, attributes) => expect(parseCallerAttributes(text)).toEqual(attributes));

it('lists the signals of a mask', () =>
  expect(['8000000000001001', 'x', undefined].map(parseSignalMask)).toEqual([[1, 13, 64], [], []]));
