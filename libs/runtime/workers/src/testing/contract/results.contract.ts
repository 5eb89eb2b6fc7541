/// <reference types="jest" />
import type { StartHarness } from '../runtime-harness.js';
import { cutWork, mapItems, mapRange } from '../runtime-parts.js';
import type { MapScripts } from '../runtime-scripts.js';

export function resultRules({ it, mapped }: StartHarness, scripts: MapScripts): void {
  describe('a result', () => {
    it('contains text instead of escapes', async () => {
      const { lines } = await mapped(scripts.identity, mapItems(['{"a":"ä\\u2028"}']));
      expect(lines).toEqual(['{"a":"ä\u2028"}']);
    });

    it('is a list for a generator, and is awaited for an asynchronous function', async () => {
      expect((await mapped(scripts.generator, mapRange(0, 3))).lines).toEqual(['[]', '[0]', '[0,1]']);
      expect((await mapped(scripts.asynchronous, mapRange(0, 3))).lines).toEqual(['0', '2', '4']);
    });

    it('is missing, without a failure, for the items that were not sent', async () => {
      const { lines, failures, end } = await mapped(scripts.identity, cutWork());
      expect({ lines, failures, kind: end.kind }).toEqual({ lines: ['1', '2'], failures: [], kind: 'ended' });
    });

    it('is missing for an item that is nested too deeply, and only for that item', async () => {
      const deep = '['.repeat(100_000) + ']'.repeat(100_000);
      const { lines, failures } = await mapped(scripts.identity, mapItems(['1', deep, '3']));
      expect(lines).toEqual(['1', '3']);
      expect(failures.map(({ item }) => item)).toEqual([1]);
    });

    it('may be large, but fails if it is not JSON or exceeds the limit', async () => {
      const { lines, failures } = await mapped(scripts.oddResults, mapRange(0, 6));
      expect(failures.map(({ item }) => item)).toEqual([0, 1, 2, 4]);
      expect(failures[0]?.message).toContain('NaN');
      expect(failures[1]?.message).toMatch(/not JSON|invalid JSON/);
      expect(failures[3]?.message).toMatch(/the limit is 16777216/);
      expect(JSON.parse(lines[0] ?? '')).toBe('\ud800');
      expect(lines[1]).toBe(`"${'y'.repeat(2 * 1024 * 1024)}"`);
    });
  });
}
