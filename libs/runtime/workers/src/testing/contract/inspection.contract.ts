/// <reference types="jest" />
import type { StartHarness } from '../runtime-harness.js';
import type { RuntimeScripts } from '../runtime-scripts.js';

export function inspectionRules({ it, fresh, code }: StartHarness, scripts: RuntimeScripts): void {
  describe('an inspection', () => {
    it('returns the functions that a script defines, without running it', async () => {
      const { worker, prints } = await fresh();
      const { functions, params } = await worker.inspect(code(scripts.definesTwo));
      const none = { split: false, combine: false, reduce: false, main: false };
      expect(functions).toEqual({ ...none, map: true, gather: true });
      expect(params).toEqual({ line: expect.any(Number), value: { rate: { default: -0.5 }, names: ['a'] } });
      expect(prints()).toBe('');
    });

    it('refuses PARAMS that depends on other code, with its line', async () => {
      const { worker } = await fresh();
      const { fault } = await worker.inspect(code(scripts.computesParams));
      expect(fault).toMatchObject({ line: 3, message: expect.stringContaining('PARAMS can only contain') });
    });

    it('returns the position of a syntax error', async () => {
      const { worker } = await fresh();
      const { fault } = await worker.inspect(code(scripts.brokenSyntax));
      expect(fault).toMatchObject({
        line: 2,
        text: expect.any(String),
        message: expect.stringContaining('SyntaxError'),
      });
    });

    it('quotes the script, and never a file of the node that has its name', async () => {
      const { worker } = await fresh();
      const script = code(scripts.brokenSyntax);
      const { fault } = await worker.inspect({ ...script, filename: '/etc/passwd' });
      expect(fault?.text).toBe((await worker.inspect(script)).fault?.text);
    });
  });
}
