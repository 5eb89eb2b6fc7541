/// <reference types="jest" />
import type { ScriptLockReply, ScriptLockRequest } from '../../ports/work.js';
import type { StartHarness } from '../runtime-harness.js';
import { base, mapItems, mapRange, createPages, runPart, step } from '../runtime-parts.js';
import type { RuntimeScripts } from '../runtime-scripts.js';

/** Creates functions that reply to lock requests with the result of `answer`, and record the requests. */
function createLockService(
  answer: (call: ScriptLockRequest, before: number) => ScriptLockReply | Promise<ScriptLockReply>,
) {
  const calls: ScriptLockRequest[] = [];
  return { calls, lock: async (call: ScriptLockRequest) => answer(call, calls.push(call) - 1) };
}
const granting = () => {
  let fence = 0;
  return createLockService((call) => (call.op === 'acquire' ? { fence: (fence += 1) } : { released: true }));
};

export function lockRules({ it, load }: StartHarness, scripts: RuntimeScripts): void {
  describe('a lock', () => {
    const acquire = { op: 'acquire', name: 'stock', ttlMs: 5_000, waitMs: 7_000 };

    it('is requested with the options of the script, and released with its fence after the block', async () => {
      const { worker } = await load(scripts.locks);
      const { calls, lock } = granting();
      const { lines, end } = await runPart(worker, mapRange(0, 2), { lock });
      expect({ lines, kind: end.kind }).toEqual({ lines: ['1', '2'], kind: 'ended' });
      const release = (fence: number) => ({ op: 'release', name: 'stock', fence });
      expect(calls).toEqual([acquire, release(1), acquire, release(2)]);
    });

    it('can be renewed with another TTL, also in steps', async () => {
      const { worker } = await load(scripts.locks);
      const { calls, lock } = createLockService((call) => (call.op === 'release' ? { released: true } : { fence: 4 }));
      expect((await runPart(worker, { ...step, kind: 'main' }, { lock })).lines).toEqual(['4']);
      expect(calls).toEqual([
        { op: 'acquire', name: 'stock', ttlMs: 30_000, waitMs: 60_000 },
        { op: 'renew', name: 'stock', fence: 4, ttlMs: 9_000 },
        { op: 'release', name: 'stock', fence: 4 },
      ]);
    });

    it('reports its loss when it is renewed', async () => {
      const { worker } = await load(scripts.locks);
      const { lock } = createLockService((call) =>
        call.op === 'acquire' ? { fence: 4 } : { refusal: 'lost', reason: 'too late' },
      );
      const { end } = await runPart(worker, { ...step, kind: 'main' }, { lock });
      expect(end).toMatchObject({ kind: 'failed', failure: { message: 'main failed: LockLost: too late' } });
    });

    it('is granted while items arrive before the reply, and all items stay in order', async () => {
      const { worker } = await load(scripts.locks);
      const { lock } = granting();
      const pages = createPages(...Array.from({ length: 40 }, (_, n) => ({ text: `${n}\n` })));
      const work = { ...base, kind: 'map' as const, range: { from: 0, to: 40 }, buckets: 0, items: { pages } };
      const { lines, end } = await runPart(worker, work, { lock });
      expect(lines).toEqual(Array.from({ length: 40 }, (_, n) => `${n + 1}`));
      expect(end.kind).toBe('ended');
    });

    it('does not count as missing progress while the worker waits for it', async () => {
      const { worker } = await load(scripts.locks);
      let give: (answer: ScriptLockReply) => void = () => undefined;
      const asked = new Promise<boolean>((resolve) => {
        void runPart(worker, mapRange(0, 1), {
          lock: ({ op }) => {
            if (op === 'release') return Promise.resolve({ released: true });
            resolve(worker.waitsForUs);
            return new Promise((answer) => (give = answer));
          },
        }).then(({ lines }) => resolveLines(lines));
      });
      const { promise: lines, resolve: resolveLines } = Promise.withResolvers<string[]>();
      await asked;
      expect(worker.waitsForUs).toBe(true);
      give({ fence: 9 });
      expect(await lines).toEqual(['9']);
      expect(worker.waitsForUs).toBe(false);
    });

    it('fails only the current item after a timeout, with the message of the executor', async () => {
      const { worker } = await load(scripts.locks);
      const { lock } = createLockService((call, before) =>
        before === 0
          ? { refusal: 'timeout', reason: 'held by a client' }
          : call.op === 'acquire'
            ? { fence: 2 }
            : { released: true },
      );
      const { lines, failures } = await runPart(worker, mapItems(['0', '1']), { lock });
      expect(lines).toEqual(['2']);
      expect(failures).toMatchObject([{ item: 0, message: 'LockTimeout: held by a client' }]);
    });

    it('is released if the script cancels its wait, and a late reply is not used for another request', async () => {
      const { worker } = await load(scripts.endsItsWait);
      let late: (answer: ScriptLockReply) => void = () => undefined;
      const { calls, lock } = createLockService((call, before) => {
        if (before === 0) return new Promise((answer) => (late = answer));
        late({ fence: 77 });
        return call.op === 'acquire' ? { fence: 78 } : { released: true };
      });
      const { lines } = await runPart(worker, mapRange(0, 2), { lock });
      expect(lines).toEqual(['"enough"', '78']);
      expect(calls.map(({ op }) => op)).toEqual(['acquire', 'release', 'acquire', 'release']);
      expect(calls[1]).toEqual({ op: 'release', name: 'stock' });
    });

    it('is rejected with a message where locks are not supported', async () => {
      const { worker } = await load(scripts.wrongLocks);
      const { calls, lock } = granting();
      const { lines } = await runPart(worker, mapRange(0, scripts.refusedLocks.length), { lock });
      for (const [i, part] of scripts.refusedLocks.entries()) expect(lines[i]).toContain(part);
      expect(calls.map(({ op }) => op)).toEqual(['acquire', 'release']);
    });
  });
}
