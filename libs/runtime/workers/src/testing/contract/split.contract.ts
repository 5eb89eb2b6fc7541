/// <reference types="jest" />
import type { StartHarness } from '../runtime-harness.js';
import { runPart, splitWork } from '../runtime-parts.js';
import type { RuntimeScripts } from '../runtime-scripts.js';

export function splitRules({ it, load }: StartHarness, scripts: RuntimeScripts): void {
  describe('split', () => {
    const createLines = (count: number, sign = 1): string =>
      Array.from({ length: count }, (_, n) => `{"n":${n * sign}}\n`).join('');

    it('sends numbered blocks with digests, and waits until each is stored', async () => {
      const { worker } = await load(scripts.splits, { count: 70_000, sign: 1 });
      let storing = 0;
      const heard = await runPart(worker, splitWork(), {});
      const again = await load(scripts.splits, { count: 70_000, sign: 1 });
      await runPart(again.worker, splitWork(), {
        addBlock: async () => {
          storing += 1;
          expect(storing).toBe(1);
          await new Promise(setImmediate);
          storing -= 1;
        },
      });
      expect(heard.end).toEqual({ kind: 'ended', items: 70_000 });
      expect(heard.blocks.map(({ text }) => text).join('')).toBe(createLines(70_000));
      expect(heard.blocks.map(({ no }) => no)).toEqual(heard.blocks.map((_, no) => no));
      expect(heard.blocks.every(({ from, to, text }) => text.length <= 256 * 1024 && to - from <= 65_536)).toBe(true);
    });

    it('continues after the blocks that an earlier attempt stored', async () => {
      const first = await runPart((await load(scripts.splits, { count: 9, sign: 1 })).worker, splitWork());
      const stored = first.blocks.map(({ text: _, ...head }) => head);
      const longer = await load(scripts.splits, { count: 12, sign: 1 });
      const { end, blocks } = await runPart(longer.worker, splitWork(stored));
      expect(end).toEqual({ kind: 'ended', items: 12 });
      expect(blocks.map(({ no, from, to }) => [no, from, to])).toEqual([[stored.length, 9, 12]]);
    });

    for (const [what, count, sign] of [
      ['other items', 9, -1],
      ['fewer items', 5, 1],
    ] as const)
      it(`reports ${what} than in an earlier attempt`, async () => {
        const first = await runPart((await load(scripts.splits, { count: 9, sign: 1 })).worker, splitWork());
        const stored = first.blocks.map(({ text: _, ...head }) => head);
        const other = await load(scripts.splits, { count, sign });
        expect((await runPart(other.worker, splitWork(stored))).end.kind).toBe('differs');
      });

    it('sends an item while the script works on the next one', async () => {
      const { worker } = await load(scripts.splitsSlowly);
      const { promise: received, resolve: receive } = Promise.withResolvers<void>();
      const sent: string[] = [];
      const { end } = await runPart(worker, splitWork(), {
        addBlock: async (_, lines) => {
          sent.push(Buffer.from(lines).toString());
          receive();
        },
        // The script waits for this lock before it yields its second item. It gets the lock only after its first item has arrived.
        lock: () => received.then(() => ({ fence: 1 })),
      });
      expect({ end, sent }).toEqual({ end: { kind: 'ended', items: 2 }, sent: ['1\n', '2\n'] });
    });

    it('rejects text, bytes and mappings instead of items', async () => {
      for (const kind of ['text', 'bytes', 'mapping']) {
        const { worker } = await load(scripts.splitsWrongly, { kind });
        const { end, blocks } = await runPart(worker, splitWork());
        const message = expect.stringContaining('split must yield or return a list of items, but it returned a ');
        expect({ end, blocks }).toMatchObject({ end: { kind: 'failed', failure: { message } }, blocks: [] });
      }
    });

    it('ends after the items of a trial', async () => {
      const { worker } = await load(scripts.splits, { count: 1e9, sign: 1 });
      const { end, blocks } = await runPart(worker, splitWork([], 10));
      expect(end).toEqual({ kind: 'ended', items: 10 });
      expect(blocks.map(({ text }) => text).join('')).toEqual(createLines(10));
    });

    it('may return no items', async () => {
      const { worker } = await load(scripts.splits, { count: 0, sign: 1 });
      expect(await runPart(worker, splitWork())).toMatchObject({ end: { kind: 'ended', items: 0 }, blocks: [] });
    });
  });
}
