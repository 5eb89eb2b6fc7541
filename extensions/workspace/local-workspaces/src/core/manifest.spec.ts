import { commandSchema } from '@das/contracts';
import { createManifest } from '../testing/manifests.js';
import { type ManifestJob, findRecordMismatch } from './manifest.js';

const script: ManifestJob = { job: 'j-1', language: 'python', filename: 'a.py', code: 'd', params: {} };

function createCommand(fields: object) {
  const command = commandSchema.parse(fields);
  const manifest = createManifest({ code: { language: 'command', filename: 'a.sh', digest: 'd', command } });
  return { manifest, job: { ...script, language: 'command', filename: 'a.sh', command } as const };
}

describe('a script', () => {
  it('is accepted as it was submitted, also before the client knows the ID of its job', () => {
    expect(findRecordMismatch(createManifest(), script)).toBeUndefined();
    expect(findRecordMismatch(createManifest({ job: undefined }), script)).toBeUndefined();
  });

  it.each<[Partial<ManifestJob>, string]>([
    [{ job: 'j-2' }, 'ID'],
    [{ code: 'e' }, 'code'],
    [{ filename: 'b.py' }, 'code'],
    [{ language: 'javascript' }, 'code'],
    [{ command: commandSchema.parse({}) }, 'code'],
  ])('is refused with %j', (changes, what) =>
    expect(findRecordMismatch(createManifest(), { ...script, ...changes })).toBe(what),
  );

  it.each([
    [{ a: 1, b: 2 }, { b: 2, a: 1 }, true],
    [5, '5', true],
    ['.5', 0.5, true],
    [true, 'true', true],
    [5, 6, false],
    [5, '6', false],
    ['', 0, false],
    [true, 'false', false],
    ['a', 'b', false],
    [[1], [1, 2], false],
    [1, undefined, false],
  ])('with the parameter %j may get %j from its declaration: %s', (given, actual, isAccepted) => {
    const found = findRecordMismatch(createManifest({ params: { x: given } }), {
      ...script,
      params: { x: actual, added: 1 },
    });
    expect(found).toBe(isAccepted ? undefined : 'parameters');
  });

  it.each([
    ['{"x":1}', undefined],
    ['{"x":2}', 'parameters'],
    ['{', 'parameters'],
  ])('has the exact text %s of its parameters checked too', (exactParams, expected) =>
    expect(findRecordMismatch(createManifest({ params: { x: 1 } }), { ...script, params: { x: 1 }, exactParams })).toBe(
      expected,
    ),
  );
});

describe('a command', () => {
  it.each([{ run: 'shell' }, { words: ['sh'] }, { once: true }, { stdin: 'f'.repeat(64) }])(
    'is refused with %j',
    (changes) => {
      const { manifest, job } = createCommand({ run: 'words', words: ['ls'] });
      expect(findRecordMismatch(manifest, job)).toBeUndefined();
      expect(
        findRecordMismatch(manifest, { ...job, command: commandSchema.parse({ ...job.command, ...changes }) }),
      ).toBe('code');
    },
  );

  it.each([
    ['shell', 'code', undefined],
    ['file', undefined, 'code'],
    ['words', undefined, undefined],
  ])('that runs as %s is identified by what runs', (run, withOtherText, withOtherName) => {
    const { manifest, job } = createCommand({ run });
    expect(findRecordMismatch(manifest, { ...job, code: 'e' })).toBe(withOtherText);
    expect(findRecordMismatch(manifest, { ...job, filename: 'b.sh' })).toBe(withOtherName);
  });

  it('gets neither a bundle nor further parameters', () => {
    const { manifest, job } = createCommand({ run: 'file' });
    expect(findRecordMismatch(manifest, { ...job, bundle: { files: 1, bytes: 1 } })).toBe('code');
    expect(findRecordMismatch(manifest, { ...job, params: { added: 1 } })).toBe('parameters');
  });
});
