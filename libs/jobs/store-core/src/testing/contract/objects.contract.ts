/// <reference types="jest" />
import { limits } from '@das/contracts';
import { type NewScenario, code, encodeText, none, sha256, createJobSpec } from './scenario.js';

const name = sha256('a manifest');
const head = { sha256: name, bytes: 5 };

export function objectRules(given: NewScenario): void {
  describe('objects', () => {
    it('are stored page by page, and available after they are sealed', async () => {
      const { store, other } = await given();
      const put = (page: number, text: string, confirmed = 0) =>
        store.putObjectPage({ key: 'o-1', page, confirmed, sha256: name }, encodeText(text));
      expect(await store.findObjects({ objects: [name], partial: true })).toEqual({ objects: [] });
      await put(0, 'ab');
      await put(8, 'x'.repeat(2_000), 8);
      expect(await other.findObjects({ objects: [name], partial: true })).toEqual({
        objects: [],
        partial: { key: 'o-1', pages: 8 },
      });
      for (const _ of [1, 2]) expect(await store.sealObject({ ...head, key: 'o-1' })).toEqual({ outcome: 'sealed' });
      expect(await other.findObjects({ objects: [sha256('?'), name], partial: true })).toEqual({
        objects: [{ ...head, key: 'o-1' }],
      });
      const pages = await Promise.all([0, 8, 9].map((page) => store.readObjectPage({ key: 'o-1', page })));
      expect(pages.map(({ body }) => body.found)).toEqual([true, true, false]);
      expect(pages.map(({ raw }) => Buffer.from(raw).toString())).toEqual(['ab', 'x'.repeat(2_000), '']);
    });

    it('keep their first copy if they are uploaded twice, and cannot be sealed without an upload', async () => {
      const { store } = await given();
      expect(await store.sealObject({ ...head, key: 'o-0' })).toEqual({ outcome: 'incomplete' });
      for (const key of ['o-1', 'o-2']) await store.putObjectPage({ key, page: 0, confirmed: 0 }, encodeText(key));
      for (const key of ['o-1', 'o-2']) expect((await store.sealObject({ ...head, key })).outcome).toBe('sealed');
      expect((await store.findObjects({ objects: [name] })).objects).toEqual([{ ...head, key: 'o-1' }]);
    });

    it('cannot be changed or deleted with the key that their readers know', async () => {
      const { store } = await given();
      const second = { ...head, sha256: sha256('another'), key: 'o-2' };
      for (const object of [{ ...head, key: 'o-1' }, second]) {
        await store.putObjectPage({ key: object.key, page: 0, confirmed: 0 }, encodeText('a'));
        await store.sealObject(object);
      }
      for (const page of [0, 1])
        await expect(store.putObjectPage({ key: 'o-2', page, confirmed: 0 }, encodeText('b'))).rejects.toThrow('ended');
      await store.sealObject({ ...head, key: 'o-2' });
      expect((await store.findObjects({ objects: [second.sha256] })).objects).toEqual([second]);
    });

    it('are replaced by a repeated upload if they are damaged, and can still be read until then', async () => {
      const { store } = await given();
      const upload = async (key: string) => {
        await store.putObjectPage({ key, page: 0, confirmed: 0 }, encodeText(key));
        await store.sealObject({ ...head, key, files: 2 });
      };
      const find = async () => (await store.findObjects({ objects: [name] })).objects;
      await upload('o-1');
      await store.reportCorruptObject({ key: 'o-1' });
      expect(await find()).toEqual([{ ...head, key: 'o-1', files: 2, doubted: true }]);
      expect(Buffer.from((await store.readObjectPage({ key: 'o-1', page: 0 })).raw).toString()).toBe('o-1');
      await upload('o-2');
      expect(await find()).toEqual([{ ...head, key: 'o-2', files: 2 }]);
    });

    it('must be stored before a job can use them as its code', async () => {
      const { store } = await given();
      const spec = createJobSpec({ code: name, filename: 'main.py', bundle: { files: 2, bytes: 5 } });
      const create = () => store.createJob({ spec, codeText: '', items: 10 }, none);
      await expect(create()).rejects.toMatchObject({ code: 'CODE_NOT_FOUND' });
      expect(await store.getJob({ job: spec.job })).toEqual({});
      await store.putObjectPage({ key: 'o-1', page: 0, confirmed: 0 }, encodeText('a'));
      await store.sealObject({ ...head, key: 'o-1' });
      expect(await create()).toMatchObject({ existed: false, job: { spec: { bundle: { files: 2 } } } });
      await store.reportCorruptObject({ key: 'o-1' });
      expect(await create()).toMatchObject({ existed: true });
    });

    it('lose the pages of a doubted upload at once, unless a client could continue it by its digest', async () => {
      const { store } = await given();
      for (const [key, name] of [
        ['o-1', undefined],
        ['o-2', sha256('a')],
      ] as const) {
        await store.putObjectPage({ key, page: 0, confirmed: 0, sha256: name }, encodeText('a'));
        await store.reportCorruptObject({ key });
        expect((await store.readObjectPage({ key, page: 0 })).body.found).toBe(name !== undefined);
      }
    });

    it('are held by the jobs that refer to them, and by the jobs that continue these jobs', async () => {
      const { store } = await given();
      const first = createJobSpec({});
      const other = createJobSpec({});
      const names = ['input', 'stored', 'found', 'foreign'].map(sha256);
      for (const [at, object] of names.entries()) {
        await store.putObjectPage({ key: `o-${at}`, page: 0, confirmed: 0 }, encodeText('a'));
        if (at !== 1) await store.sealObject({ key: `o-${at}`, sha256: object, bytes: 1 });
      }
      const create = (spec: typeof first, objects?: string[]) =>
        store.createJob({ spec, codeText: code, items: 10, objects }, none);
      await create(first, names.slice(0, 1));
      await create(other, names.slice(3));
      await store.sealObject({ key: 'o-1', sha256: names[1] ?? '', bytes: 1, job: first.job });
      await store.findObjects({ objects: names.slice(2, 3), job: first.job });
      const list = async (heldBy: typeof first.job) =>
        (await store.findObjects({ objects: names, heldBy })).objects
          .map(({ sha256: name }) => names.indexOf(name))
          .sort();
      expect(await list(first.job)).toEqual([0, 1, 2]);
      expect(await list(other.job)).toEqual([3]);
      await store.cancelJob({ job: first.job, reason: 'enough' });
      const retry = createJobSpec({ retry: { of: first.job, items: 'all' } });
      await create(retry);
      expect(await list(retry.job)).toEqual([0, 1, 2]);
    });

    it('are found only for the users who have stored them, or whose jobs hold them', async () => {
      const { store } = await given();
      // The script of each job has this digest too, which must not reveal the object.
      const objects = [sha256(code)];
      for (const user of ['ann', 'bob']) {
        await store.putObjectPage({ key: user, page: 0, confirmed: 0 }, encodeText(code));
        await store.sealObject({ key: user, sha256: sha256(code), bytes: code.length, user });
      }
      const job = { codeText: code, items: 10 };
      const spec = createJobSpec({ owner: 'holder' });
      await store.createJob({ ...job, spec, objects }, none);
      await store.cancelJob({ job: spec.job, reason: 'enough' });
      for (const other of [{ owner: 'retrier', retry: { of: spec.job, items: 'all' as const } }, { owner: 'eve' }])
        await store.createJob({ ...job, spec: createJobSpec(other) }, none);
      const count = async (user: string) => (await store.findObjects({ objects, user })).objects.length;
      expect(await Promise.all(['ann', 'bob', 'holder', 'retrier', 'eve'].map(count))).toEqual([1, 1, 1, 1, 0]);
    });

    it('have pages of a limited size', async () => {
      const { store } = await given();
      const large = new Uint8Array(limits.pageBytesMax + 1);
      await expect(store.putObjectPage({ key: 'o-1', page: 0, confirmed: 0 }, large)).rejects.toMatchObject({
        code: 'PAYLOAD_TOO_LARGE',
      });
    });
  });
}
