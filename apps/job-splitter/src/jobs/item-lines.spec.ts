import type { OutputRow } from '@das/contracts';
import { type LinePosition, labelLines } from './item-lines.js';

const row = (from: number, text: string, seq = 0): [OutputRow, string] => [
  { kind: 'map', bucket: 0, from, to: from + 1, seq, bytes: Buffer.from(text).length },
  text,
];
function label(rows: [OutputRow, string][], before: LinePosition = { item: 0, isOpen: false }) {
  const raw = Buffer.from(rows.map(([, text]) => text).join(''));
  const { bytes, position } = labelLines(
    rows.map(([head]) => head),
    raw,
    before,
  );
  return { text: Buffer.from(bytes).toString(), position };
}

it('adds the number of the item to each line, without changing its value', () => {
  const { text } = label([row(3, '1.50\n"é"\n'), row(9, 'null\n')]);
  expect(text).toBe('{"item":3,"value":1.50}\n{"item":4,"value":"é"}\n{"item":9,"value":null}\n');
});

it('continues a result that is divided into several rows and pages', () => {
  const first = label([row(3, '1\n"ab')]);
  expect(first).toEqual({ text: '{"item":3,"value":1}\n{"item":4,"value":"ab', position: { item: 4, isOpen: true } });
  expect(label([row(3, 'cd"\n2\n', 1)], first.position).text).toBe('cd"}\n{"item":5,"value":2}\n');
});
