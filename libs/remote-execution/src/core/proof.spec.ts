import { commandSchema } from '@das/contracts';
import { createProof } from '../testing/proofs.js';
import { type ProvenJob, findForgery } from './proof.js';

const script: ProvenJob = { job: 'j-1', language: 'python', filename: 'a.py', code: 'd', params: {} };

function createCommand(fields: object) {
  const command = commandSchema.parse(fields);
  const proof = createProof({ code: { language: 'command', filename: 'a.sh', digest: 'd', command } });
  return { proof, job: { ...script, language: 'command', filename: 'a.sh', command } as const };
}

describe('a script', () => {
  it('is accepted as it was submitted, also before the client knows the ID of its job', () => {
    expect(findForgery(createProof(), script)).toBeUndefined();
    expect(findForgery(createProof({ job: undefined }), script)).toBeUndefined();
  });

  it.each<[Partial<ProvenJob>, string]>([
    [{ job: 'j-2' }, 'ID'],
    [{ code: 'e' }, 'code'],
    [{ filename: 'b.py' }, 'code'],
    [{ language: 'javascript' }, 'code'],
    [{ command: commandSchema.parse({}) }, 'code'],
  ])('is refused with %j', (changes, what) => expect(findForgery(createProof(), { ...script, ...changes })).toBe(what));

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
    const found = findForgery(createProof({ params: { x: given } }), { ...script, params: { x: actual, added: 1 } });
    expect(found).toBe(isAccepted ? undefined : 'parameters');
  });

  it.each([
    ['{"x":1}', undefined],
    ['{"x":2}', 'parameters'],
    ['{', 'parameters'],
  ])('has the exact text %s of its parameters checked too', (exactParams, expected) =>
    expect(findForgery(createProof({ params: { x: 1 } }), { ...script, params: { x: 1 }, exactParams })).toBe(expected),
  );
});

describe('a command', () => {
  it.each([{ run: 'shell' }, { words: ['sh'] }, { once: true }, { stdin: 'f'.repeat(64) }])(
    'is refused with %j',
    (changes) => {
      const { proof, job } = createCommand({ run: 'words', words: ['ls'] });
      expect(findForgery(proof, job)).toBeUndefined();
      expect(findForgery(proof, { ...job, command: commandSchema.parse({ ...job.command, ...changes }) })).toBe('code');
    },
  );

  it.each([
    ['shell', 'code', undefined],
    ['file', undefined, 'code'],
    ['words', undefined, undefined],
  ])('that runs as %s is identified by what runs', (run, withOtherText, withOtherName) => {
    const { proof, job } = createCommand({ run });
    expect(findForgery(proof, { ...job, code: 'e' })).toBe(withOtherText);
    expect(findForgery(proof, { ...job, filename: 'b.sh' })).toBe(withOtherName);
  });

  it('gets neither a bundle nor further parameters', () => {
    const { proof, job } = createCommand({ run: 'file' });
    expect(findForgery(proof, { ...job, bundle: { files: 1, bytes: 1 } })).toBe('code');
    expect(findForgery(proof, { ...job, params: { added: 1 } })).toBe('parameters');
  });
});
