/// <reference types="jest" />
import { limits } from '@das/contracts';
import { append, createBlock } from './blocks.js';
import {
  type NewScenario,
  createLines,
  node2,
  none,
  sha256,
  createJobSpec,
  decodeText,
  type Scenario,
} from './scenario.js';

const codeText = 'def map(item): return item\n';

export function inputRules(given: NewScenario): void {
  describe('jobs and their items', () => {
    let s: Scenario;
    beforeEach(async () => {
      s = await given();
    });

    it('creates a job once, in the state that its input requires', async () => {
      const first = async (spec: ReturnType<typeof createJobSpec>) =>
        (await s.store.createJob({ spec, codeText }, none)).job;
      expect(await first(createJobSpec())).toMatchObject({
        state: 'running',
        sealed: true,
        items: 10,
        cut: 0,
        generation: 1,
      });
      expect(await first(createJobSpec({ input: { kind: 'none' } }))).toMatchObject({
        state: 'running',
        sealed: true,
        items: 0,
      });
      expect(await first(createJobSpec({ input: { kind: 'split' } }))).toMatchObject({
        state: 'splitting',
        sealed: false,
        items: 0,
      });
      expect(await first(createJobSpec({ input: { kind: 'blocks' } }))).toMatchObject({
        state: 'submitted',
        sealed: false,
        items: 0,
      });
      const spec = createJobSpec({ name: 'mine' });
      await s.create(spec);
      const again = await s.store.createJob({ spec: { ...spec, name: 'other' }, codeText }, none);
      expect(again).toMatchObject({ existed: true, job: { spec: { name: 'mine' } } });
      expect(await s.drainEvents()).toEqual(['running 1', 'running 1', 'splitting 1', 'submitted 1', 'running 1']);
    });

    it('refuses a job whose specification is too large, counted in bytes', async () => {
      const spec = createJobSpec({ params: { text: 'é'.repeat(limits.storedSpecBytesMax / 2) } });
      await expect(s.store.createJob({ spec, codeText }, none)).rejects.toMatchObject({ code: 'PAYLOAD_TOO_LARGE' });
      expect((await s.store.getJob({ job: spec.job })).job).toBeUndefined();
    });

    it('assigns the only part of a new job to the node that received the job', async () => {
      const term = await s.lead();
      const create = async (change: Parameters<typeof createJobSpec>[0]) => {
        const spec = createJobSpec(change);
        const { started } = await s.store.createJob({ spec, codeText, startOn: node2 }, none);
        const { parts } = await s.store.loadParts({ job: spec.job, generation: 1 });
        return { started, parts, cut: (await s.store.getJob({ job: spec.job })).job?.cut };
      };
      const one = await create({ input: { kind: 'range', from: 5, to: 6 } });
      expect(one).toMatchObject({
        cut: 1,
        started: { term, part: { part: 'map:0-1', live: [{ attempt: 1, node: node2 }] } },
      });
      expect(one.parts).toEqual([one.started?.part]);
      const main = await create({ input: { kind: 'none' }, functions: { map: false, main: true } });
      expect(main).toMatchObject({ cut: 0, started: { part: { kind: 'main', state: 'assigned' } } });
      for (const input of [{ kind: 'range', from: 0, to: 2 }, { kind: 'split' }] as const)
        expect(await create({ input })).toEqual({ started: undefined, parts: [], cut: 0 });
    });

    it('rejects code and items that changed during the transfer', async () => {
      const spec = createJobSpec();
      await expect(s.store.createJob({ spec, codeText: 'other' }, none)).rejects.toMatchObject({
        code: 'REQUEST_INVALID',
      });
      expect(await s.store.getJob({ job: spec.job })).toEqual({});
      const job = await s.create(createJobSpec({ input: { kind: 'blocks' } }));
      const good = createBlock(0, 0, 3);
      for (const lines of ['0\n1\n3\n', '0\n1\n2', '0\n1\n'])
        await expect(append(s, job, { ...good, lines })).rejects.toMatchObject({ code: 'REQUEST_INVALID' });
      expect((await s.store.listBlocks({ job, generation: 1, after: -1 })).blocks).toEqual([]);
    });

    it('stores each block of an upload once, and seals the upload', async () => {
      const job = await s.create(createJobSpec({ input: { kind: 'blocks' } }));
      expect(await append(s, job, createBlock(0, 0, 3))).toEqual({ outcome: 'stored' });
      expect(await append(s, job, createBlock(0, 0, 3))).toEqual({ outcome: 'same' });
      expect(await append(s, job, createBlock(0, 0, 3, 'a\nb\nc\n'.replace(/\w/g, '"$&"')))).toEqual({
        outcome: 'different',
      });
      await expect(append(s, job, createBlock(2, 3, 5))).rejects.toMatchObject({ code: 'REQUEST_INVALID' });
      await expect(append(s, job, createBlock(1, 4, 5))).rejects.toMatchObject({ code: 'REQUEST_INVALID' });
      expect((await s.store.loadJobs({})).jobs).toEqual([]);
      await expect(s.store.sealJob({ job, generation: 1, items: 4 })).rejects.toMatchObject({
        code: 'REQUEST_INVALID',
      });
      expect(await s.store.sealJob({ job, generation: 1, items: 3 })).toMatchObject({
        outcome: 'sealed',
        job: { state: 'running', sealed: true, items: 3 },
      });
      expect((await s.store.sealJob({ job, generation: 1, items: 3 })).outcome).toBe('sealed');
      expect(await append(s, job, createBlock(0, 0, 3))).toEqual({ outcome: 'same' });
      await expect(append(s, job, createBlock(1, 3, 5))).rejects.toMatchObject({ code: 'REQUEST_INVALID' });
      expect((await s.store.loadJobs({})).jobs.map(({ record }) => record.spec.job)).toEqual([job]);
      expect(await s.drainEvents()).toEqual(['submitted 1', 'running 1']);
    });

    it('deletes an interrupted upload, but not a running job', async () => {
      const upload = await s.create(createJobSpec({ input: { kind: 'blocks' } }));
      const running = await s.create();
      await append(s, upload, createBlock(0, 0, 3));
      for (const job of [upload, running]) await s.store.abandonJob({ job, reason: 'the client went away' });
      expect(await s.store.getJob({ job: upload })).toEqual({});
      expect((await s.store.getJob({ job: running })).job?.state).toBe('running');
      await expect(append(s, upload, createBlock(1, 3, 4))).rejects.toMatchObject({ code: 'JOB_NOT_FOUND' });
    });

    it('reads items across blocks, and stops at the end of a page or before a missing block', async () => {
      const job = await s.create(createJobSpec({ input: { kind: 'blocks' } }));
      const long = (i: number) => `"${String(i).padStart(9, '0')}${'x'.repeat(limits.pageBytesMax / 16)}"`;
      for (let no = 0; no < 3; no++)
        await append(s, job, createBlock(no, no * 8, no * 8 + 8, createLines(no * 8, no * 8 + 8, long)));
      const read = async (from: number, to: number, generation = 1) => {
        const { body, raw } = await s.store.readItems({ job, generation, from, to });
        return {
          ...body,
          first: decodeText(raw).slice(1, 10),
          lines: decodeText(raw).split('\n').length - 1,
          bytes: raw.length,
        };
      };
      expect(await read(6, 10)).toMatchObject({ from: 6, to: 10, first: '000000006', lines: 4 });
      const page = await read(3, 24);
      expect(page).toMatchObject({ from: 3, to: 18, first: '000000003', lines: 15 });
      expect(page.bytes).toBeLessThanOrEqual(limits.pageBytesMax);
      expect(await read(18, 99)).toMatchObject({ to: 24, first: '000000018', lines: 6 });
      for (const nothing of [await read(24, 30), await read(5, 5), await read(0, 5, 2)])
        expect(nothing).toMatchObject({ lines: 0 });
      const { blocks, more } = await s.store.listBlocks({ job, generation: 1, after: 0 });
      expect(blocks.map(({ no, from, to }) => [no, from, to])).toEqual([
        [1, 8, 16],
        [2, 16, 24],
      ]);
      expect(more).toBe(false);
    });

    it('returns the code for its digest', async () => {
      const spec = createJobSpec();
      await s.create(spec);
      const { body, raw } = await s.store.readBlob({ digest: spec.code, chunk: 0 });
      expect({ body, decodeText: decodeText(raw) }).toEqual({
        body: { found: true, chunks: 1 },
        decodeText: 'def map(item): return item\n',
      });
      expect((await s.store.readBlob({ digest: spec.code, chunk: 1 })).body.found).toBe(false);
      expect((await s.store.readBlob({ digest: sha256('unknown'), chunk: 0 })).body).toEqual({
        found: false,
        chunks: 0,
      });
    });
  });
}
