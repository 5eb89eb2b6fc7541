/// <reference types="jest" />
import type { StartHarness } from '../runtime-harness.js';
import { mapRange, runPart } from '../runtime-parts.js';
import type { MapScripts } from '../runtime-scripts.js';

export function misbehaviourRules({ it, load, mapped }: StartHarness, scripts: MapScripts): void {
  describe('a misbehaving script', () => {
    it('returns the remaining items after 20 failures', async () => {
      const { failures, received, end } = await mapped(scripts.raises, mapRange(0, 1000));
      expect({ failures: failures.length, received, kind: end.kind }).toEqual({
        failures: 20,
        received: 20,
        kind: 'ended',
      });
    });

    it('can print text in any language', async () => {
      const script = await load(scripts.prints);
      await runPart(script.worker, mapRange(0, 2));
      await new Promise(setImmediate);
      expect(script.prints()).toBe('says äöü 0\nsays äöü 1\n');
    });

    it('continues without standard output', async () => {
      expect((await mapped(scripts.closesStdout, mapRange(0, 3))).lines).toEqual(['0', '1', '2']);
    });

    it('can fork child processes without disturbing the worker', async () => {
      const { worker } = await load(scripts.forks);
      for (const _ of [1, 2]) {
        const { lines, end } = await runPart(worker, mapRange(0, 3));
        expect({ lines, kind: end.kind }).toEqual({ lines: ['0', '1', '2'], kind: 'ended' });
      }
    });

    it('can print a large amount without blocking the worker', async () => {
      const script = await load(scripts.floods);
      const { lines } = await runPart(script.worker, mapRange(0, 2));
      expect(lines.length).toBe(2);
      expect(script.prints().length).toBeGreaterThan(8_000_000);
    });

    it('is killed if it ignores SIGTERM', async () => {
      const script = await load(scripts.ignoresTerm);
      const running = runPart(script.worker, mapRange(0, 1));
      expect(await script.cancel()).toEqual({ code: null, signal: 'SIGKILL' });
      expect((await running).end).toEqual({ kind: 'gone', exit: { code: null, signal: 'SIGKILL' } });
    });

    it('can exit by itself when it is cancelled', async () => {
      const script = await load(scripts.endsWhenCancelled);
      const running = runPart(script.worker, mapRange(0, 1));
      while (script.worker.readPosition().counter === 0) await new Promise(setImmediate);
      expect((await script.cancel(60_000)).code).toBe(7);
      await running;
    });

    it('is not cancelled by a SIGTERM from another sender, such as Slurm', async () => {
      expect((await mapped(scripts.getsTerm, mapRange(0, 1))).lines).toEqual(['false']);
    });

    it('can report progress', async () => {
      const script = await load(scripts.reportsProgress);
      const running = runPart(script.worker, mapRange(4, 5));
      while (script.worker.readPosition().counter < 5) await new Promise(setImmediate);
      expect(script.worker.readPosition().item).toBe(4);
      script.kill();
      await running;
    });
  });
}
