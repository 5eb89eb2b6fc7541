import { limits } from '@das/contracts';
import * as fc from 'fast-check';
import { type Block, BlockBuilder } from '../block-builder.js';
import { BlockCutter, type LineKind } from './blocks.js';
import { catchFault } from '../../testing/catch-fault.js';

const encodeText = (text: string): Uint8Array => new TextEncoder().encode(text);
const decodeBlock = (block: Block): string => new TextDecoder().decode(block.bytes);

function cut(kind: LineKind, chunks: readonly Uint8Array[]): Block[] {
  const builder = new BlockBuilder();
  const cutter = new BlockCutter(kind, builder, (line) => `x, line ${line}`);
  return [...chunks.flatMap((chunk) => cutter.push(chunk)), ...cutter.end(), ...builder.flush()];
}

function cutItems(kind: LineKind, text: string): string[] {
  return cut(kind, [encodeText(text)]).flatMap((block) => decodeBlock(block).split('\n').slice(0, -1));
}

/** Splits the bytes at the given positions. */
function splitBytes(bytes: Uint8Array, places: readonly number[]): Uint8Array[] {
  const cuts = [...new Set(places.map((place) => place % (bytes.length + 1)))].sort((a, b) => a - b);
  return [0, ...cuts].map((from, at) => bytes.subarray(from, cuts[at] ?? bytes.length));
}

describe('cutting NDJSON', () => {
  it('keeps each line unchanged, skips blank lines, and accepts CRLF and a last line without a line end', () => {
    expect(cutItems('json', '{"a": 1.50}\r\n\n  \n[1,2]\r\n"x"')).toEqual(['{"a": 1.50}', '[1,2]', '"x"']);
  });

  it('returns no block if there are no items', () => {
    expect(cut('json', [encodeText('\n \r\n')])).toEqual([]);
    expect(cut('text', [])).toEqual([]);
  });

  it('reports the line, column and text of invalid JSON', () => {
    const fault = catchFault(() => cutItems('json', '1\n\n{"a" 2}\n'));
    expect(fault.code).toBe('INPUT_NOT_JSON');
    expect(fault.details).toMatchObject({
      field: 'input',
      line: 3,
      text: '{"a" 2}',
      expected: 'one JSON value per line',
    });
    expect(fault.message).toBe('x, line 3, column 6 is not JSON: {"a" 2}');
  });

  it('rejects two values on one line, and one value on two lines', () => {
    expect(catchFault(() => cutItems('json', '1,2\n')).details.line).toBe(1);
    expect(catchFault(() => cutItems('json', '[1\n2]\n')).details.line).toBe(1);
  });

  it('rejects bytes that are not UTF-8, and reports the line', () => {
    const fault = catchFault(() => cut('json', [Uint8Array.of(0x31, 0x0a, 0x22, 0xff, 0x22)]));
    expect({ code: fault.code, line: fault.details.line }).toEqual({ code: 'INPUT_NOT_JSON', line: 2 });
  });
});

describe('cutting lines', () => {
  it('converts each line to a string, including empty lines, and ignores the last line end', () => {
    expect(cutItems('text', 'a"b\r\n\n é\n')).toEqual(['"a\\"b"', '""', '" é"']);
    expect(cutItems('text', 'a\n\n')).toEqual(['"a"', '""']);
  });
});

describe('the size of an item', () => {
  const largest = `"${'x'.repeat(limits.itemBytesMax - 2)}"`;
  it('may equal the limit, in a block of its own', () => {
    const blocks = cut('json', [encodeText(`1\n${largest}\n2\n`)]);
    expect(blocks.map(({ from, to }) => [from, to])).toEqual([
      [0, 1],
      [1, 2],
      [2, 3],
    ]);
  });

  it('must not exceed the limit, even if only escaping makes the item too large', () => {
    const fault = catchFault(() => cutItems('json', `1\n"${'x'.repeat(limits.itemBytesMax)}"\n`));
    expect({ code: fault.code, line: fault.details.line }).toEqual({ code: 'INPUT_ITEM_TOO_LARGE', line: 2 });
    expect(catchFault(() => cutItems('text', '"'.repeat(limits.itemBytesMax / 2))).code).toBe('INPUT_ITEM_TOO_LARGE');
  });

  it('is checked before the line is complete, so that a large item is never buffered', () => {
    const cutter = new BlockCutter('text', new BlockBuilder(), String);
    const chunk = new Uint8Array(limits.itemBytesMax).fill(0x61);
    cutter.push(chunk);
    expect(catchFault(() => cutter.push(chunk)).details.line).toBe(1);
  });
});

describe('blocks', () => {
  it('stay within the limits, and number the blocks and their items without a gap', () => {
    const blocks = cut('json', [
      encodeText('0\n'.repeat(limits.blockItemsMax + 1)),
      encodeText(`"${'y'.repeat(300)}"\n`.repeat(2_000)),
    ]);
    let items = 0;
    let no = 0;
    for (const block of blocks) {
      expect({ no: block.no, from: block.from }).toEqual({ no: no++, from: items });
      expect(block.bytes.length).toBeLessThanOrEqual(limits.blockBytes);
      expect(block.to - block.from).toBeLessThanOrEqual(limits.blockItemsMax);
      expect(decodeBlock(block).split('\n')).toHaveLength(block.to - block.from + 1);
      items = block.to;
    }
    expect(items).toBe(limits.blockItemsMax + 2_001);
  });

  const values = fc.oneof(
    fc.json(),
    fc.string({ unit: 'grapheme', maxLength: 30 }).map((text) => JSON.stringify(text)),
    fc.integer({ min: 1, max: 200_000 }).map((size) => JSON.stringify('z'.repeat(size))),
  );
  const places = fc.array(fc.nat(), { maxLength: 40 });

  it('are the same for all chunk sizes of the upload, and contain the items in order', () =>
    fc.assert(
      fc.property(fc.array(values, { maxLength: 12 }), places, fc.boolean(), (items, cuts, ended) => {
        const bytes = encodeText(items.join('\n') + (ended ? '\n' : ''));
        const blocks = cut('json', splitBytes(bytes, cuts));
        expect(blocks.map(decodeBlock).join('')).toBe(items.map((item) => `${item}\n`).join(''));
        expect(blocks.map(({ to }) => to)).toEqual(cut('json', [bytes]).map(({ to }) => to));
      }),
      { numRuns: 50 },
    ));

  it('are the same for all chunk sizes of an upload of lines', () =>
    fc.assert(
      fc.property(fc.array(fc.string({ unit: 'grapheme' })), places, (texts, cuts) => {
        const lines = texts.map((text) => text.replaceAll(/[\r\n]/g, ' '));
        const bytes = encodeText(lines.map((line) => `${line}\n`).join(''));
        const blocks = cut('text', splitBytes(bytes, cuts));
        expect(
          blocks.flatMap((block) =>
            decodeBlock(block)
              .trimEnd()
              .split('\n')
              .filter(Boolean)
              .map((item): unknown => JSON.parse(item)),
          ),
        ).toEqual(lines);
      }),
    ));

  it('reject the same line for the same reason for all chunk sizes of the upload', () =>
    fc.assert(
      fc.property(fc.nat(20), places, fc.constantFrom('{"a":}', 'nul', '1 2', '"\u0001"'), (before, cuts, bad) => {
        const bytes = encodeText(`${'[]\n'.repeat(before)}${bad}\n7\n`);
        const fault = catchFault(() => cut('json', splitBytes(bytes, cuts)));
        expect({ code: fault.code, line: fault.details.line, text: fault.details.text }).toEqual({
          code: 'INPUT_NOT_JSON',
          line: before + 1,
          text: bad,
        });
      }),
    ));
});
