import { chmodSync, readFileSync, readdirSync, renameSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { formatPartId } from '@das/contracts';
import { FakeClock } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import type { Proof } from '../core/proof.js';
import { createProof } from '../testing/proofs.js';
import { RecordDraft } from './part-record.js';
import { ProofFolder, createWorkspaceKey, toWorkspaceId } from './proof-folder.js';
import { tidyProofs } from '../service/tidy-proofs.js';

let proofs: ProofFolder;
beforeEach(() => {
  proofs = new ProofFolder({ HOME: createTestFolder() });
});

async function store(changes: Partial<Proof> = {}) {
  const proof = createProof({ key: createWorkspaceKey(), ...changes });
  (await proofs.create(proof, new FakeClock()))();
  const id = toWorkspaceId(proof.key);
  return { proof, id, file: join(proofs.path, id) };
}

describe('a proof', () => {
  it('is private, and is read as it was written', async () => {
    const { proof, id, file } = await store();
    expect(statSync(file).mode & 0o777).toBe(0o600);
    expect(statSync(proofs.path).mode & 0o777).toBe(0o700);
    expect(await proofs.readProof(id)).toEqual(proof);
  });

  it.each<[string, (file: string) => void]>([
    ['others can read it', (file) => chmodSync(file, 0o640)],
    ['others can write to its folder', () => chmodSync(proofs.path, 0o770)],
    ['it is a link', (file) => (renameSync(file, `${file}.real`), symlinkSync(`${file}.real`, file))],
    ['it is cut off', (file) => writeFileSync(file, readFileSync(file).subarray(0, 100))],
    ['it has another key', (file) => writeFileSync(file, JSON.stringify(createProof()))],
  ])('does not count if %s', async (_, damage) => {
    const { id, file } = await store();
    damage(file);
    expect(await proofs.readProof(id)).toBeUndefined();
  });

  it('has a name that cannot lead out of its folder', () =>
    expect(proofs.readProof('../../.ssh/id')).rejects.toThrow('is not the ID of a workspace'));

  it('leaves only a note without its key and its variables', async () => {
    const { proof, id } = await store();
    await Promise.all([proofs.end(id), proofs.end(id)]);
    expect(await proofs.readProof(id)).toBeUndefined();
    expect(await proofs.readNote(id)).toMatchObject({ job: 'j-1', code: proof.code });
    expect(readdirSync(proofs.path)).toEqual(['ended', 'salt']);
    expect(readFileSync(join(proofs.path, 'ended', id), 'utf8')).not.toMatch(new RegExp(`${proof.key}|sesame`));
  });

  it('leaves a complete note, although another process has only begun to write one', async () => {
    const { id } = await store();
    writeFileSync(join(proofs.path, 'ended', id), '', { mode: 0o600 });
    await proofs.end(id);
    expect(await proofs.readNote(id)).toMatchObject({ job: 'j-1' });
  });

  it('keeps the stamp of its job log, whichever process ends it first', async () => {
    const { id } = await store();
    const ending = { at: 5, isComplete: true };
    const log = { bytes: 9, head: 'Seq' };
    for (const one of [ending, { ...ending, log }, ending]) await proofs.end(id, one);
    expect((await proofs.readNote(id))?.ending).toEqual({ ...ending, log });
  });

  it('leaves only a mark in its series when its job is deleted', async () => {
    const key = 'b'.repeat(64);
    const { id } = await store({ series: { key, number: 1 } });
    await proofs.getSeries(key).add(id);
    await proofs.remove(id);
    expect(await proofs.getSeries(key).read(1)).toEqual({ deleted: 'j-1' });
    expect(readdirSync(proofs.path)).toEqual(['ended', 'series']);
  });

  it('has records whose replay several processes can end at once', async () => {
    const record = proofs
      .getRecords((await store()).id)
      .get({ generation: 1, part: formatPartId('map', 0, 1, 0), attempt: 1 });
    new RecordDraft(record).append(Buffer.of());
    await Promise.all(Array.from({ length: 8 }, () => record.markFailed('no space')));
    expect(await record.readOutcome()).toEqual({ failure: 'no space' });
  });
});

describe('a later run', () => {
  const dayMs = 86_400_000;
  const ending = { at: 5, isComplete: false };
  const findState = async (job: string) => (job === 'j-ended' ? ending : (job.slice(2) as 'open' | 'deleted'));
  const tidy = (days: number, except?: string) =>
    tidyProofs(proofs, { cluster: 'c', user: 'ann', findState }, Date.now() + days * dayMs, except);
  const readState = async (id: string) =>
    (await proofs.readProof(id)) ? 'proof' : (await proofs.readNote(id)) ? 'note' : 'nothing';

  it.each<[Partial<Proof>, number, string]>([
    [{ job: 'j-open' }, 100, 'proof'],
    [{ job: 'j-ended' }, 0, 'note'],
    [{ job: 'j-deleted' }, 0, 'nothing'],
    [{ job: 'j-deleted', cluster: 'other' }, 80, 'proof'],
    [{ job: 'j-deleted', user: 'bob' }, 80, 'proof'],
    [{ job: 'j-open', cluster: 'other' }, 100, 'nothing'],
    [{ job: undefined }, 0, 'proof'],
    [{ job: undefined }, 2, 'nothing'],
  ])('leaves of %j after %d days: %s', async (changes, days, expected) => {
    const { id } = await store(changes);
    await tidy(days);
    expect(await readState(id)).toBe(expected);
  });

  it('records how a job has ended', async () => {
    const { id } = await store({ job: 'j-ended' });
    await tidy(0);
    expect(await proofs.readNote(id)).toMatchObject({ ending });
  });

  it('leaves its own proof to its caller', async () => {
    const { id } = await store({ job: 'j-ended' });
    await tidy(0, id);
    expect(await readState(id)).toBe('proof');
  });

  it('does not ask for a job that has just ended', async () => {
    const { id } = await store({ job: 'j-deleted' });
    await proofs.end(id);
    await tidy(0);
    expect(await readState(id)).toBe('note');
  });

  it('reads only a few of many notes, and reaches each in the end', async () => {
    for (let n = 0; n < 20; n += 1) await proofs.end((await store({ cluster: 'other' })).id);
    for (const left of [12, 4, 0]) {
      await tidy(100);
      expect(await proofs.list('ended')).toHaveLength(left);
    }
  });

  it('finds the note of a deleted job behind many others', async () => {
    for (let n = 0; n < 5; n += 1) await proofs.end((await store({ job: 'j-ended' })).id);
    const { id } = await store({ job: 'j-deleted' });
    await proofs.end(id);
    for (const days of [1, 2]) await tidy(days);
    expect(await readState(id)).toBe('nothing');
    expect(await proofs.list('ended')).toHaveLength(5);
  });
});
