/// <reference types="jest" />
import { drainEventLoop } from '@das/sandbox';
import type { Work } from '../../ports/runtime.js';
import type { StartHarness } from '../runtime-harness.js';
import { mapRange, createPages, runPart, step } from '../runtime-parts.js';
import type { RuntimeScripts } from '../runtime-scripts.js';

const decisionId = 'j-1-succeeded';
const leaseMs = 60_000;
const createSucceededHook = (...texts: string[]): Work => ({
  ...step,
  kind: 'hook',
  decisionId,
  leaseMs,
  about: { pages: createPages(...texts.map((text) => ({ text }))) },
});
const error = { code: 'ITEM_RAISED', message: 'ValueError: bad', item: 3, itemText: '3', traceback: 'Traceback: ü' };
const createFailedHook = (about: Record<string, unknown> = error): Work => ({
  ...step,
  kind: 'hook',
  decisionId: 'j-1-failed',
  leaseMs,
  about: { error: about },
});

export function hookRules({ it, load }: StartHarness, scripts: RuntimeScripts): void {
  describe('a hook', () => {
    it('on_success can read the result and its length repeatedly, and its return value is ignored', async () => {
      const { worker, prints } = await load(scripts.hooks);
      const { lines, end } = await runPart(worker, createSucceededHook('{"n":1}\n[2]\n', '"drei"\n'));
      expect([lines, end]).toEqual([[], { kind: 'ended', items: 3 }]);
      await drainEventLoop();
      expect(prints()).toContain(`succeeded ${decisionId} 3 [{"n":1},[2],"drei"] [{"n":1},[2],"drei"]`);
      await runPart(worker, createSucceededHook());
      await drainEventLoop();
      expect(prints()).toContain(`succeeded ${decisionId} 0 [] []`);
    });

    it('on_failure receives the error', async () => {
      const { worker, prints } = await load(scripts.hooks);
      expect((await runPart(worker, createFailedHook())).end).toMatchObject({ kind: 'ended' });
      await drainEventLoop();
      const [, told] = /failed j-1-failed (.*)\n/.exec(prints()) ?? [];
      expect(JSON.parse(told ?? '')).toEqual(error);
    });

    it('receives the ID of the decision, and other functions do not', async () => {
      const { worker } = await load(scripts.hooks);
      await runPart(worker, createSucceededHook());
      expect((await runPart(worker, mapRange(0, 1))).lines).toEqual(['null']);
    });

    it('stops itself and its child processes without confirmations', async () => {
      const { worker, prints } = await load(scripts.endlessHook);
      // Sends confirmations until the hook has printed the number 170. At that time, the hook has run for longer than `leaseMs`.
      const confirming = setInterval(() => {
        if (prints().includes(' 170\n')) clearInterval(confirming);
        else worker.confirm();
      }, 50);
      const { end } = await runPart(worker, { ...createFailedHook(), leaseMs: 1_500 } as Work);
      clearInterval(confirming);
      expect(prints()).toContain(' 170\n');
      expect(end).toMatchObject({ kind: 'gone', exit: { signal: 'SIGKILL' } });
    });

    it('is named in its failure, also if the script lacks the function', async () => {
      const { worker } = await load(scripts.hooks);
      const message = expect.stringMatching(/^on_?[fF]ailure failed: \w*Error: not this one/);
      const end = { kind: 'failed', failure: { message, traceback: expect.stringContaining('not this one') } };
      expect((await runPart(worker, createFailedHook({ code: 'RAISE', message: '' }))).end).toMatchObject(end);
      const other = (await load(scripts.identity)).worker;
      const lacking = { message: expect.stringMatching(/no (callable|function) on_?[sS]uccess/) };
      expect((await runPart(other, createSucceededHook())).end).toMatchObject({ kind: 'failed', failure: lacking });
    });
  });
}
