import { FakeClock } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { type WorkspaceManifest, ManifestFolder, createWorkspaceKey, toWorkspaceId } from '@das/local-workspaces';
import { createManifest } from '@das/local-workspaces/testing';
import { tidyManifests } from './tidy-manifests.js';

let manifests: ManifestFolder;
beforeEach(() => {
  manifests = new ManifestFolder({ HOME: createTestFolder() });
});

async function store(changes: Partial<WorkspaceManifest> = {}) {
  const manifest = createManifest({ key: createWorkspaceKey(), ...changes });
  (await manifests.create(manifest, new FakeClock()))();
  return { id: toWorkspaceId(manifest.key) };
}

describe('a later run', () => {
  const dayMs = 86_400_000;
  const ending = { at: 5, isComplete: false };
  const findState = async (job: string) => (job === 'j-ended' ? ending : (job.slice(2) as 'open' | 'deleted'));
  const tidy = (days: number, except?: string) =>
    tidyManifests(manifests, { cluster: 'c', user: 'ann', findState }, Date.now() + days * dayMs, except);
  const readState = async (id: string) =>
    (await manifests.readManifest(id)) ? 'manifest' : (await manifests.readLocalRecord(id)) ? 'note' : 'nothing';

  it.each<[Partial<WorkspaceManifest>, number, string]>([
    [{ job: 'j-open' }, 100, 'manifest'],
    [{ job: 'j-ended' }, 0, 'note'],
    [{ job: 'j-deleted' }, 0, 'nothing'],
    [{ job: 'j-deleted', cluster: 'other' }, 80, 'manifest'],
    [{ job: 'j-deleted', user: 'bob' }, 80, 'manifest'],
    [{ job: 'j-open', cluster: 'other' }, 100, 'nothing'],
    [{ job: undefined }, 0, 'manifest'],
    [{ job: undefined }, 2, 'nothing'],
  ])('leaves of %j after %d days: %s', async (changes, days, expected) => {
    const { id } = await store(changes);
    await tidy(days);
    expect(await readState(id)).toBe(expected);
  });

  it('records how a job has ended', async () => {
    const { id } = await store({ job: 'j-ended' });
    await tidy(0);
    expect(await manifests.readLocalRecord(id)).toMatchObject({ ending });
  });

  it('continues behind a manifest from before 0.3.0', async () => {
    const { mounts: _, ...place } = createManifest().place;
    const older = await store({ job: 'j-ended', place: place as WorkspaceManifest['place'] });
    await manifests.touch('open', older.id, 0);
    const { id } = await store({ job: 'j-ended' });
    await tidy(0);
    expect(await readState(id)).toBe('note');
  });

  it('leaves its own manifest to its caller', async () => {
    const { id } = await store({ job: 'j-ended' });
    await tidy(0, id);
    expect(await readState(id)).toBe('manifest');
  });

  it('does not ask for a job that has just ended', async () => {
    const { id } = await store({ job: 'j-deleted' });
    await manifests.end(id);
    await tidy(0);
    expect(await readState(id)).toBe('note');
  });

  it('reads only a few of many local records, and reaches each in the end', async () => {
    for (let n = 0; n < 20; n += 1) await manifests.end((await store({ cluster: 'other' })).id);
    for (const left of [12, 4, 0]) {
      await tidy(100);
      expect(await manifests.list('ended')).toHaveLength(left);
    }
  });

  it('finds the local record of a deleted job behind many others', async () => {
    for (let n = 0; n < 5; n += 1) await manifests.end((await store({ job: 'j-ended' })).id);
    const { id } = await store({ job: 'j-deleted' });
    await manifests.end(id);
    for (const days of [1, 2]) await tidy(days);
    expect(await readState(id)).toBe('nothing');
    expect(await manifests.list('ended')).toHaveLength(5);
  });
});
