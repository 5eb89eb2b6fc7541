/// <reference types="jest" />
import type { Work } from '../../ports/work.js';
import type { StartHarness } from '../runtime-harness.js';
import { base, mapItems, mapRange, createPages, runPart } from '../runtime-parts.js';
import type { FilterScripts } from '../runtime-scripts.js';

export function itemRules({ it, load, mapped }: StartHarness, scripts: FilterScripts): void {
  describe('items and results', () => {
    it('returns one result per item, in order, for integers and for pages', async () => {
      const { worker } = await load(scripts.identity);
      const numbers = await runPart(worker, mapRange(5, 1005));
      expect(numbers.lines).toEqual(Array.from({ length: 1000 }, (_, n) => String(n + 5)));
      const items = ['{"a":"ä"}', '""', 'null', '[1,[2]]', '1.5', `"${'x'.repeat(600_000)}"`, '{}'];
      const paged = await runPart(worker, mapItems(items));
      expect(paged.lines).toEqual(items);
      expect(paged.end).toEqual({ kind: 'ended', items: 0 });
    });

    it('accepts a part with several pages', async () => {
      const { worker } = await load(scripts.identity);
      const pages = createPages({ text: '1\n2\n' }, { text: '3\n' }, { text: '4\n5\n' });
      const work: Work = { ...base, kind: 'map', range: { from: 10, to: 15 }, buckets: 0, items: { pages } };
      expect((await runPart(worker, work)).lines).toEqual(['1', '2', '3', '4', '5']);
    });

    it('shares its position without a message', async () => {
      const { worker } = await load(scripts.identity);
      await runPart(worker, mapRange(0, 9));
      expect(worker.readPosition().item).toBe(9);
    });

    it('accepts large, empty and unusual items', async () => {
      const items = [
        JSON.stringify('x'.repeat(1024 * 1024 - 1100)),
        '""',
        '[]',
        '{"":""}',
        '"\\u0000\\u001f"',
        '"😀 e\u0301 \u202e \ufeff"',
        '-0.5',
        '9007199254740991',
        JSON.stringify('ü'.repeat(500_000)),
      ];
      const { lines, end } = await mapped(scripts.identity, mapItems(items));
      expect(lines.map((line) => JSON.parse(line) as unknown)).toEqual(
        items.map((item) => JSON.parse(item) as unknown),
      );
      expect(end.kind).toBe('ended');
    });

    it('preserves all digits of an integer', async () => {
      const items = ['9007199254740993', '{"id":-12345678901234567890,"text":"1234567890123456789 \\" 1"}', '1e21'];
      const { lines } = await mapped(scripts.identity, mapItems(items));
      // Some of these integers have too many digits for a number in JavaScript. A JavaScript worker returns them as text. The test accepts
      // both forms.
      const digits = lines.map((line) => line.replaceAll(/"(-?\d+)"/g, '$1'));
      expect(digits.slice(0, 2)).toEqual(items.slice(0, 2));
    });

    it('accepts a part without items', async () => {
      const { lines, end } = await mapped(scripts.identity, mapRange(7, 7));
      expect({ lines, end }).toEqual({ lines: [], end: { kind: 'ended', items: 0 } });
    });

    it('runs several parts of its job', async () => {
      const { worker } = await load(scripts.identity);
      for (const from of [0, 10, 20])
        expect((await runPart(worker, mapRange(from, from + 2))).lines).toEqual([`${from}`, `${from + 1}`]);
    });

    it('reports an item that is not JSON, and continues with the next one', async () => {
      const { lines, failures } = await mapped(scripts.identity, mapItems(['1', '{oops', '3']));
      expect(lines).toEqual(['1', '3']);
      expect(failures).toMatchObject([{ item: 1, message: expect.stringContaining('not JSON'), itemText: '{oops' }]);
    });

    it('stops between two items when the time slice ends, and then runs the next part', async () => {
      const { worker } = await load(scripts.identity);
      const { lines, end } = await runPart(worker, mapRange(0, 1_000_000, 0, 0.001));
      expect(lines.length).toBeGreaterThan(0);
      expect(lines.length).toBeLessThan(1_000_000);
      expect(lines).toEqual(lines.map((_, item) => String(item)));
      expect(end).toEqual({ kind: 'ended', items: 0 });
      expect((await runPart(worker, mapRange(5, 7))).lines).toEqual(['5', '6']);
    });

    it('waits for a slow sink', async () => {
      const { worker } = await load(scripts.identity);
      let open: () => void = () => undefined;
      const held = new Promise<void>((resolve) => (open = resolve));
      let told = 0;
      const running = runPart(worker, mapRange(0, 300_000), {
        addResults: (items) => {
          told += items;
          return told === items ? held : undefined;
        },
      });
      let over = false;
      void running.then(() => (over = true));
      while (!worker.waitsForUs && !over) await new Promise(setImmediate);
      expect(told).toBeLessThan(300_000);
      open();
      expect((await running).end).toEqual({ kind: 'ended', items: 0 });
      expect(told).toBe(300_000);
    });
  });
}
