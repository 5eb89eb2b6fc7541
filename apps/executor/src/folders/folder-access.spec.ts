import { existsSync, mkdirSync, readdirSync, realpathSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { FolderAccess } from './folder-access.js';
import type { FolderRules } from './folder-rules.js';

const root = realpathSync(createTestFolder());
const at = (path: string): string => join(root, path);
beforeAll(() => {
  for (const path of ['in/a', 'in-2', 'out', 'other', 'me/.ssh', 'me/.config', 'linked', 'swap'])
    mkdirSync(at(path), { recursive: true });
  symlinkSync(at('other'), at('in/away'));
  symlinkSync(at('other/none'), at('out/dangling'));
  symlinkSync(at('me/.ssh'), at('in/keys'));
  symlinkSync(at('me/.ssh'), at('linked/.ssh'));
});

const open = (rules: Partial<FolderRules> = {}, homes: string[] = []): Promise<FolderAccess> => {
  const hidden = ['me/.ssh', 'me/.config/das', 'linked/.ssh'].map(at);
  const base = { permitsOwn: false, read: [at('in')], write: [at('out')], hidden, canHide: true, canShow: true };
  const mounted = { readable: [], writable: [] };
  return FolderAccess.open({ ...base, mounted, ...rules }, at('me'), async () => homes);
};
const own = { permitsOwn: true };

describe('the folders of a job', () => {
  it.each([
    ['read', 'in/a', {}],
    ['read', 'out', {}],
    ['write', 'out/new/deep', {}],
    ['read', 'in/away', own],
    ['read', 'me', own],
  ])('can be --%s %s with the rules %j', async (field, path, rules) => {
    expect(await (await open(rules)).check({ [field]: [at(path)] })).toBeUndefined();
    expect(existsSync(at('out/new'))).toBe(false);
  });

  it.each([
    ['read', 'other', {}, 'not permitted'],
    ['read', 'none', {}, 'not permitted'],
    ['read', 'in-2', {}, 'not permitted'],
    ['write', 'in', {}, 'not permitted'],
    ['read', 'in/away', {}, 'through a link'],
    ['write', 'out/dangling', {}, 'through a link'],
    ['read', 'in/none', {}, 'does not exist'],
    ['read', 'in/keys', own, 'always hidden'],
    ['write', 'me/.config/das/new', own, 'always hidden'],
    ['read', 'me', { ...own, canHide: false }, 'only the sandbox bwrap'],
    ['read', 'in/a', { canShow: false }, 'bubblewrap of the node is too old'],
    ['write', 'linked', own, 'contains the link'],
  ])('cannot be --%s %s with the rules %j', async (field, path, rules, reason) => {
    const access = await open(rules);
    const request = { [field]: [at(path)] };
    expect(await access.check(request)).toMatchObject({ field, message: expect.stringContaining(reason) });
    await expect(access.grant('j', request)).rejects.toThrow(reason);
  });

  it('are all named in one hint if the node does not permit them', async () => {
    const refusal = await (await open()).check({ read: [at('in'), at('other')], write: [at('in-2')] });
    expect(refusal?.hint).toContain(`add --allow-read ${at('other')} --allow-write ${at('in-2')} to`);
  });

  it.each(['/tmp', '/proc/1/root', '/dev', '/code'])('cannot be %s', async (path) =>
    expect((await (await open(own)).check({ read: [path] }))?.message).toContain('has its own'),
  );

  it('are in /run only if the operator permits it, or on a removable disk', async () => {
    const access = await open(own);
    const permitting = await open({ read: ['/run/db'] });
    for (const path of ['/run', '/run/user/1']) expect((await access.checkRules(path))?.message).toContain('sockets');
    expect(await access.checkRules('/run/media/me/disk')).toBeUndefined();
    expect(await permitting.checkRules('/run/db')).toBeUndefined();
  });

  it('hide the home of a cluster that has started after the node', async () => {
    const homes: string[] = [];
    const access = await open({}, homes);
    homes.push(at('in/a'));
    expect((await access.grant('j', { read: [at('in')] })).hidden).toEqual([{ path: at('in/a'), isFolder: true }]);
  });

  it('do not follow a permitted folder that became a link', async () => {
    const access = await open({ read: [at('swap')] });
    rmSync(at('swap'), { recursive: true });
    symlinkSync(at('other'), at('swap'));
    expect(await access.check({ read: [at('swap')] })).toBeDefined();
  });

  it('keep the way to a hidden place from being renamed', async () => {
    const { shown, hidden } = await (await open(own)).grant('j', { write: [at('me')], read: [at('me/.config')] });
    expect(shown).toEqual(['me', 'me/.config'].map((path) => ({ path: at(path), isWritable: true })));
    expect(hidden.map(({ path }) => path)).toEqual([at('me/.ssh'), at('me/.config/das')]);
  });

  it('are not mounted within another folder at a path that a job can replace by a link', async () => {
    const refusal = { field: 'write', message: expect.stringContaining('could replace') };
    const access = await open({ read: [root] });
    const write = [at('out/a/b')];
    expect(await access.check({ read: [at('out')], write })).toMatchObject(refusal);
    expect(await (await open({ mounted: { readable: [root], writable: [] } })).check({ write })).toMatchObject(refusal);
    expect(await access.check({ read: [root], write: [at('out'), ...write] })).toBeUndefined();
  });

  it('are not mounted again if all workers have them', async () => {
    const access = await open({ mounted: { readable: [at('in')], writable: [at('out')] } });
    expect((await access.grant('j', { read: [at('in/a')], write: [at('out/again')] })).shown).toEqual([]);
  });

  it('are created for writing, also by two workers at once', async () => {
    const access = await open();
    await Promise.all([1, 2].map(() => access.grant('j', { write: [at('out/made/deep')] })));
    expect(readdirSync(at('out/made'))).toEqual(['deep']);
  });
});
