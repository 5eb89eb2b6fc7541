import { chmodSync, readFileSync, readdirSync, renameSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatPartId } from '@das/contracts';
import { FakeClock } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import type { WorkspaceManifest } from '../core/manifest.js';
import { createManifest } from '../testing/manifests.js';
import { RecordDraft } from './part-record.js';
import { ManifestFolder, createWorkspaceKey, toWorkspaceId } from './manifest-folder.js';

let manifests: ManifestFolder;
beforeEach(() => {
  manifests = new ManifestFolder({ HOME: createTestFolder() });
});

async function store(changes: Partial<WorkspaceManifest> = {}) {
  const manifest = createManifest({ key: createWorkspaceKey(), ...changes });
  (await manifests.create(manifest, new FakeClock()))();
  const id = toWorkspaceId(manifest.key);
  return { manifest, id, file: join(manifests.path, id) };
}

describe('a job of a version before 0.3.0', () => {
  const refusal = (file: string) => ({
    message: expect.stringContaining(file),
    hint: expect.stringContaining('DAS Node 0.3.0'),
  });

  it('has a manifest that is refused, and that hides no other one', async () => {
    const current = await store();
    const { manifest, id, file } = await store();
    const { arch: _arch, mounts: _mounts, ...place } = manifest.place;
    writeFileSync(file, JSON.stringify({ ...manifest, place }));

    await expect(manifests.readManifest(id)).rejects.toMatchObject(refusal(file));
    expect(await manifests.readOpenManifests()).toEqual([current.manifest]);
  });

  it.each([
    ['no environment', undefined],
    ['an incomplete environment', { digests: {}, umask: 0o22, folderInode: '77' }],
  ])('cannot be compared if its local record has %s, but can still be deleted', async (_, environment) => {
    const { id } = await store();
    const file = join(manifests.path, 'ended', id);
    await manifests.end(id);
    writeFileSync(file, JSON.stringify({ ...(await manifests.readLocalRecord(id)), environment }));

    await expect(manifests.readEnvironment(id)).rejects.toMatchObject(refusal(file));
    expect(await manifests.readLocalRecord(id)).toMatchObject({ job: 'j-1' });
    await manifests.remove(id);
    expect(await manifests.readEnvironment(id)).toBeUndefined();
  });
});

describe('a workspace manifest', () => {
  it('is private, and is read as it was written', async () => {
    const { manifest, id, file } = await store();
    expect(statSync(file).mode & 0o777).toBe(0o600);
    expect(statSync(manifests.path).mode & 0o777).toBe(0o700);
    expect(await manifests.readManifest(id)).toEqual(manifest);
  });

  it.each<[string, (file: string) => void]>([
    ['others can read it', (file) => chmodSync(file, 0o640)],
    ['others can write to its folder', () => chmodSync(manifests.path, 0o770)],
    ['it is a link', (file) => (renameSync(file, `${file}.real`), symlinkSync(`${file}.real`, file))],
    ['it is cut off', (file) => writeFileSync(file, readFileSync(file).subarray(0, 100))],
    ['it has another key', (file) => writeFileSync(file, JSON.stringify(createManifest()))],
  ])('does not count if %s', async (_, damage) => {
    const { id, file } = await store();
    damage(file);
    expect(await manifests.readManifest(id)).toBeUndefined();
  });

  it('has a name that cannot lead out of its folder', () =>
    expect(manifests.readManifest('../../.ssh/id')).rejects.toThrow('is not the ID of a workspace'));

  it('leaves only a local record without its key and its variables', async () => {
    const { manifest, id } = await store();
    await Promise.all([manifests.end(id), manifests.end(id)]);
    expect(await manifests.readManifest(id)).toBeUndefined();
    expect(await manifests.readLocalRecord(id)).toMatchObject({ job: 'j-1', code: manifest.code });
    expect(readdirSync(manifests.path)).toEqual(['ended', 'salt']);
    expect(readFileSync(join(manifests.path, 'ended', id), 'utf8')).not.toMatch(new RegExp(`${manifest.key}|sesame`));
  });

  it('leaves a complete local record, although another process has only begun to write one', async () => {
    const { id } = await store();
    writeFileSync(join(manifests.path, 'ended', id), '', { mode: 0o600 });
    await manifests.end(id);
    expect(await manifests.readLocalRecord(id)).toMatchObject({ job: 'j-1' });
  });

  it('keeps the stamp of its job log, whichever process ends it first', async () => {
    const { id } = await store();
    const ending = { at: 5, isComplete: true };
    const log = { bytes: 9, head: 'Seq' };
    for (const one of [ending, { ...ending, log }, ending]) await manifests.end(id, one);
    expect((await manifests.readLocalRecord(id))?.ending).toEqual({ ...ending, log });
  });

  it('leaves only a mark in its series when its job is deleted', async () => {
    const key = 'b'.repeat(64);
    const { id } = await store({ series: { key, number: 1 } });
    await manifests.getSeries(key).add(id);
    await manifests.remove(id);
    expect(await manifests.getSeries(key).read(1)).toEqual({ deleted: 'j-1' });
    expect(readdirSync(manifests.path)).toEqual(['ended', 'series']);
  });

  it('has records whose replay several processes can end at once', async () => {
    const record = manifests
      .getRecords((await store()).id)
      .get({ generation: 1, part: formatPartId('map', 0, 1, 0), attempt: 1 });
    new RecordDraft(record).append(Buffer.of());
    await Promise.all(Array.from({ length: 8 }, () => record.markFailed('no space')));
    expect(await record.readOutcome()).toEqual({ failure: 'no space' });
  });
});
