/// <reference types="jest" />
import type { Work } from '../../ports/runtime.js';
import type { StartHarness } from '../runtime-harness.js';
import { mapRange, createPages, runPart, splitWork, step } from '../runtime-parts.js';
import type { LackingScripts } from '../runtime-scripts.js';

const pages = createPages({ text: '1\n' });
const works: Readonly<Record<keyof LackingScripts['cannot'], Work>> = {
  split: splitWork(),
  reduce: { ...step, kind: 'reduce', pages },
  gather: { ...step, kind: 'gather', merge: false, keyed: false, pages },
  main: { ...step, kind: 'main' },
  pairs: mapRange(0, 1, 4),
};

export function lackingRules({ fresh, code, load }: StartHarness, scripts: LackingScripts): void {
  describe('an unsupported step', () => {
    it.each(Object.entries(scripts.cannot))(
      '%s: is reported, and the worker can still be used',
      async (kind, words) => {
        const { worker } = await load(scripts.identity);
        const { end } = await runPart(worker, works[kind as keyof typeof works]);
        expect(end).toMatchObject({
          kind: kind === 'pairs' ? 'fatal' : 'failed',
          failure: { message: expect.stringContaining(words) },
        });
        expect((await runPart(worker, mapRange(0, 2))).lines).toEqual(['0', '1']);
      },
    );

    it('is missing in the result of an inspection', async () => {
      const { worker } = await fresh();
      const { functions } = await worker.inspect(code(scripts.identity));
      const has = Object.entries(functions ?? {}).filter(([, there]) => there);
      expect(has.map(([name]) => name)).toEqual(['map']);
    });
  });
}
