import { type OutputStream, formatFrameHeader, parseFrames } from '@das/contracts';
import { parseJobId, parseNodeId } from '@das/kernel';
import type { Scenario } from './scenario.js';

const frame = (stream: OutputStream, text: string): Buffer =>
  Buffer.concat([formatFrameHeader(stream, text.length), Buffer.from(text)]);

/** Rules for the output of commands that run once. */
export function commandOutputRules(setup: () => Promise<Scenario>): void {
  describe('the output of a command', () => {
    const node = parseNodeId('node-1');
    const start = async () => {
      const scenario = await setup();
      const { store, other } = scenario;
      const job = await scenario.create();
      const append = (from: number, stdoutBytes: number, raw: Uint8Array, more = {}) =>
        store.appendCommandOutput({ job, from, stdoutBytes, ...more }, raw);
      const read = async (from: number, stream?: OutputStream) => {
        const { body, raw } = await other.readCommandOutput({ job, from, stream });
        const text = parseFrames(raw).frames.map(({ stream: name, data }) => `${name} ${Buffer.from(data).toString()}`);
        return { ...body, text };
      };
      return { store, job, append, read };
    };
    it('is visible immediately, and can be read from any byte of one or both streams', async () => {
      const { append, read } = await start();
      expect(await read(0)).toMatchObject({ from: 0, more: false, text: [] });
      await append(0, 0, Buffer.concat([frame('stdout', 'abc'), frame('stderr', 'x')]));
      await append(4, 3, frame('stderr', 'yz'));
      await append(6, 3, frame('stdout', 'def'));
      expect(await read(0)).toMatchObject({ from: 0, text: ['stdout abc', 'stderr x', 'stderr yz', 'stdout def'] });
      expect(await read(5)).toMatchObject({ from: 4, stdoutBytes: 3, text: ['stderr yz', 'stdout def'] });
      expect(await read(4, 'stdout')).toMatchObject({ from: 6, stdoutBytes: 3, text: ['stdout def'] });
      expect(await read(2, 'stderr')).toMatchObject({ from: 4, text: ['stderr yz', 'stdout def'] });
    });

    it('is stored once if the request is repeated, and is also accepted after the job was cancelled', async () => {
      const { store, job, append, read } = await start();
      await append(0, 0, frame('stdout', 'a'));
      await append(0, 0, frame('stdout', 'a'));
      await store.cancelJob({ job, reason: 'test' });
      const run = { node, startedAgoMs: 500, endedAgoMs: 100, signal: 'SIGTERM' };
      expect(await append(1, 1, frame('stdout', 'b'), { run })).toEqual({ outcome: 'stored' });
      const found = await read(0);
      expect(found).toMatchObject({ state: 'cancelled', text: ['stdout a', 'stdout b'], run: { signal: 'SIGTERM' } });
      expect(found.run!.endedAt! - found.run!.startedAt).toBe(400);
      expect((await store.getJob({ job })).job?.command).toEqual(found.run);
    });

    it('keeps the result of the command if an earlier request arrives late', async () => {
      const { store, job, append } = await start();
      const started = { node, startedAgoMs: 500 };
      await append(0, 0, new Uint8Array(), { run: { ...started, endedAgoMs: 100, exitCode: 3 } });
      await append(0, 0, new Uint8Array(), { run: started });
      expect((await store.getJob({ job })).job?.command).toMatchObject({ exitCode: 3, endedAt: expect.any(Number) });
    });

    it('is divided into pages', async () => {
      const { append, read } = await start();
      const large = 'x'.repeat(700_000);
      for (const n of [0, 1, 2]) await append(n * large.length, n * large.length, frame('stdout', large));
      expect(await read(0)).toMatchObject({ from: 0, more: true, text: [`stdout ${large}`] });
      expect(await read(large.length * 2)).toMatchObject({ from: large.length * 2, more: false });
    });

    it('is ignored if the job was deleted', async () => {
      const { store } = await start();
      const request = { job: parseJobId('j-unknown'), from: 0, stdoutBytes: 0 };
      expect(await store.appendCommandOutput(request, frame('stdout', 'a'))).toEqual({ outcome: 'jobDeleted' });
    });
  });
}
