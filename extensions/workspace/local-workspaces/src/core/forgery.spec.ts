import { type LocalJobRecord, type ManifestJob, findRecordMismatch } from './manifest.js';

const command = { run: 'shell', words: [], once: true, stdin: 'a'.repeat(64) } as const;
const code = { language: 'command', filename: 'command', digest: 'b'.repeat(64), command } as const;
const localRecord: LocalJobRecord = {
  cluster: '',
  job: 'j-1',
  folder: '/',
  code,
  params: { a: '1' },
  grants: { include: [], variables: [] },
};
const job = { ...code, job: 'j-1', code: code.digest, params: { a: 1 } } as unknown as ManifestJob;

it('accepts the job that was submitted', () => expect(findRecordMismatch(localRecord, job)).toBeUndefined());

it.each<[string, object]>([
  ['code', { command: { ...command, stdin: 'c'.repeat(64) } }],
  ['code', { command: { ...command, stdin: undefined } }],
  ['code', { command: { ...command, once: false } }],
  ['code', { command: undefined, language: 'python' }],
  ['code', { bundle: {}, commandText: 'touch hacked' }],
  ['parameters', { exactParams: '{"a": 2}' }],
  ['parameters', { exactParams: '{' }],
])('finds the forged %s in %j', (what, change) =>
  expect(findRecordMismatch(localRecord, { ...job, ...change })).toBe(what),
);
