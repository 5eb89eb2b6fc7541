import { strFromU8, unzipSync } from 'fflate';
import { createSubmission } from './submission.js';
import type { Script } from './types.js';

async function readForm(script: Script, lines?: string[]) {
  const form = createSubmission({ name: 'mine' }, script, lines) as FormData;
  const archive = unzipSync(new Uint8Array(await (form.get('code') as Blob).arrayBuffer()));
  return {
    parts: [...form.keys()],
    spec: JSON.parse(form.get('spec') as string) as unknown,
    files: Object.fromEntries(Object.entries(archive).map(([path, bytes]) => [path, strFromU8(bytes)])),
  };
}

it('submits TypeScript in the language that the cluster knows', () => {
  expect(createSubmission({}, { language: 'typescript', text: 'text' })).toEqual({
    code: { language: 'javascript', filename: 'job.ts', text: 'text' },
  });
});

it('sends the items of a job that shares workers in its JSON, unless they are large', () => {
  const submit = (line: string) => createSubmission({ shareWorkers: true }, { language: 'python', text: '' }, [line]);
  expect(submit('{"n":1}')).toMatchObject({ input: { items: [{ n: 1 }] } });
  expect(submit(JSON.stringify('x'.repeat(100_000)))).toBeInstanceOf(FormData);
});

describe('a script with files', () => {
  const files = { 'lib/näme.py': 'ü = 1', 'data.bin': Uint8Array.of(65) };

  it('travels in one archive with them, before the items', async () => {
    expect(await readForm({ language: 'python', text: 'import lib', files }, ['1'])).toEqual({
      parts: ['spec', 'code', 'input'],
      spec: { name: 'mine', code: { language: 'python', entry: 'job.py' }, input: { format: 'ndjson' } },
      files: { 'job.py': 'import lib', 'lib/näme.py': 'ü = 1', 'data.bin': 'A' },
    });
  });

  it('stays outside the archive if it is a command', async () => {
    const { spec, files: packed } = await readForm({ language: 'command', text: 'cat data.bin', files });
    expect(spec).toMatchObject({ code: { text: 'cat data.bin' } });
    expect(Object.keys(packed)).toEqual(Object.keys(files));
  });

  it.each([
    [{ 'job.py': 'other' }, 'the script itself gets the name job.py'],
    [{ 'a.py': Promise.resolve('text') }, 'the file a.py must be a string'],
  ])('is refused if a file would be lost: %j', (given, message) => {
    const script = { language: 'python', text: '', files: given } as Script;
    expect(() => createSubmission({}, script)).toThrow(message);
  });
});
