/// <reference types="jest" />
import type { StartHarness } from '../runtime-harness.js';
import { mapRange, runPart } from '../runtime-parts.js';
import type { RuntimeScripts } from '../runtime-scripts.js';

export function failureRules({ it, fresh, code, load, mapped }: StartHarness, scripts: RuntimeScripts): void {
  describe('a failing script', () => {
    it("reports an exception with its item and the script's lines, and continues", async () => {
      const { lines, failures } = await mapped(scripts.raisesAt3, mapRange(0, 6));
      expect(lines).toEqual(['0', '1', '2', '4', '5']);
      expect(failures).toMatchObject([{ item: 3, message: expect.stringContaining('bad item'), itemText: '3' }]);
      expect(failures[0]?.traceback).toContain(scripts.filename);
      expect(failures[0]?.traceback).toContain(scripts.raisingLine);
      expect(failures[0]?.traceback).not.toMatch(/<das>|das:/);
    });

    it('can ask that an item is not tried again, or that it is tried again after a pause', async () => {
      const { failures } = await mapped(scripts.choosesRetries, mapRange(0, 3));
      expect(failures.map(({ retry }) => retry)).toEqual([false, 30_000, undefined]);
      expect(failures.map(({ message }) => message)).toEqual([
        'Fail: no such customer',
        'Retry: rate limit',
        'Retry: rate limit',
      ]);
    });

    it('reports the reason if the script cannot be imported', async () => {
      const { worker } = await fresh();
      const failure = await worker.load({ ...code(scripts.failsImport), job: 'j', node: 'n', params: {} });
      expect(failure?.message).toMatch(/cannot be imported: .*no such thing/);
      expect(failure?.traceback).toContain(scripts.filename);
    });

    it('treats a request to exit as a failure of the item', async () => {
      const { lines, failures } = await mapped(scripts.asksToExitAt3, mapRange(0, 5));
      expect(lines).toEqual(scripts.endsAtExitRequest === true ? ['0', '1', '2'] : ['0', '1', '2', '4']);
      expect(failures[0]?.message).toContain('exit(3)');
    });

    it('keeps the results from before the process ended, and reports the current item', async () => {
      const { worker } = await load(scripts.exitsAt3);
      const { end, lines } = await runPart(worker, mapRange(0, 6));
      expect(end).toEqual({ kind: 'gone', exit: { code: 3, signal: null } });
      expect(lines).toEqual(['0', '1', '2']);
      expect(worker.readPosition().item).toBe(3);
    });

    it('survives a script that requests too much memory', async () => {
      const { lines, failures } = await mapped(scripts.allocatesAt3, mapRange(0, 5));
      expect(lines).toEqual(['0', '1', '2', '4']);
      expect(failures[0]).toMatchObject({
        item: 3,
        message: expect.stringContaining(scripts.memoryWords),
      });
    });

    it('fails the part permanently if a function is missing', async () => {
      const { worker } = await load(scripts.splits, { count: 0, sign: 1 });
      expect(await runPart(worker, mapRange(0, 1))).toMatchObject({ end: { kind: 'fatal' } });
    });
  });
}
