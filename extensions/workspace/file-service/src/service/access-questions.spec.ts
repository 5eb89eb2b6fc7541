import { chmodSync, linkSync, mkdirSync, rmSync } from 'node:fs';
import { flushPromises } from '@das/testing';
import { ServedHome } from '../testing/served-home.js';
import type { AccessAnswer, ReadQuestion } from './access-questions.js';

const refused = 'refused: read';
const privateKey = `-----BEGIN PRIVATE KEY-----\n${'a'.repeat(64)}`;
let home: ServedHome;
let questions: (ReadQuestion & { readonly resolve: (answer: AccessAnswer) => void })[];
let hints: string[];

beforeEach(async () => {
  home = new ServedHome();
  questions = [];
  hints = [];
  home.submitter = {
    showHint: ({ place }) => hints.push(place),
    ask: (question) => new Promise((resolve) => questions.push({ ...(question as ReadQuestion), resolve })),
  };
  home.write({ '.toolrc': 'rc', 'db/a': 'a', 'db/b': 'b', 'other/a': '', diary: 'mine', '.ssh/config': 'hosts' });
  home.write({ 'db/key': privateKey, 'db/closed': 'x', 'db/vault/a': 'x', 'db/link': '-> diary', '.apirc': 'key: 1' });
  chmodSync(home.at('db/closed'), 0o600);
  chmodSync(home.at('db/vault'), 0o700);
  linkSync(home.at('.ssh/config'), home.at('db/twin'));
  await home.open();
});

/** Returns whether the part counts as pending. */
const report = async (path: string, fields: object = {}): Promise<boolean> =>
  'isPending' in (await home.ask({ ask: 'explain', kind: 'read', path: home.at(path), revision: 0, ...fields }));

async function answer(word: AccessAnswer): Promise<void> {
  questions.at(-1)!.resolve(word);
  await flushPromises();
}

async function decide(path: string, word: AccessAnswer): Promise<void> {
  expect(await report(path)).toBe(true);
  await answer(word);
}

const readAll = (...paths: string[]) => Promise.all(paths.map((path) => home.read(path)));
const openNextJob = (folder = 'p') => home.open({ folder: home.at(folder), params: { next: true } });

it('asks one question at a time, opens nothing before the answer, and pauses only the node that needs it', async () => {
  expect(await report('.toolrc')).toBe(true);
  expect(await report('db/a')).toBe(true);
  expect(questions).toMatchObject([{ node: 'lab-2', place: '~/.toolrc' }]);
  expect(await home.read('.toolrc')).toBe(refused);
  expect(await home.begin()).toHaveProperty('isPending');
  expect(await home.begin({}, { node: 'lab-3' })).not.toHaveProperty('isPending');
  await answer('job');
  expect(await readAll('.toolrc', 'db/a')).toEqual(['rc', refused]);
  expect(await home.begin()).not.toHaveProperty('isPending');
});

it('"this job" outlasts the service, but not the job', async () => {
  await decide('db/a', 'job');
  await home.open();
  expect(await home.begin()).toMatchObject({ revision: 1 });
  expect(await readAll('db/a', 'db/b')).toEqual(['a', refused]);
  await openNextJob();
  expect(await home.read('db/a')).toBe(refused);
});

it('only a part that has begun before the answer runs again', async () => {
  await decide('db/a', 'job');
  expect(await report('db/a')).toBe(true);
  expect(await report('db/a', { revision: 1 })).toBe(false);
});

it('"always" opens a file for all jobs and a folder for the project, and keeps the lines of the person', async () => {
  home.write({ '.config/das/include': '~/diary' });
  for (const path of ['.toolrc', 'db']) await decide(path, 'always');
  expect(questions.map(({ project }) => project)).toEqual([undefined, '~/p']);
  await openNextJob();
  expect(await readAll('.toolrc', 'db/b', 'diary')).toEqual(['rc', 'b', 'mine']);
  await openNextJob('other');
  expect(await readAll('.toolrc', 'db/b')).toEqual(['rc', refused]);
});

it('says so if "always" cannot be saved', async () => {
  mkdirSync(home.at('.config/das/include'), { recursive: true });
  await decide('.toolrc', 'always');
  expect(await home.read('.toolrc')).toBe('rc');
  expect(home.notes).toEqual([expect.stringContaining('only for this job')]);
});

it('"no" opens nothing, and hints replace all further questions', async () => {
  await decide('.toolrc', 'no');
  expect(await report('.toolrc')).toBe(false);
  expect(await report('diary')).toBe(false);
  expect(await home.read('.toolrc')).toBe(refused);
  expect(hints).toEqual(['~/.toolrc', '~/diary']);
});

it('a part that could not begin cannot pause, so it causes a hint', async () => {
  expect(await report('diary', { revision: undefined })).toBe(false);
  expect(hints).toEqual(['~/diary']);
});

describe('a hostile node', () => {
  const closed = ['db/key', 'db/closed', 'db/vault/a', 'db/twin'];

  it('gets five questions at most', async () => {
    for (const name of ['1', '2', '3', '4', '5']) {
      home.write({ [name]: '' });
      await decide(name, 'job');
    }
    expect(await report('diary')).toBe(false);
  });

  it.each([
    ...closed,
    'db/vault',
    'db/link',
    '.ssh',
    '.ssh/config',
    '.apirc',
    '.local/state/das',
    'missing',
    '.',
    '..',
  ])('cannot ask for %s', async (path) => {
    expect(await report(path)).toBe(false);
    expect(questions).toEqual([]);
  });

  it('cannot ask for the right to write', async () => {
    expect(await report('db/a', { kind: 'write' })).toBe(false);
    expect(questions).toEqual([]);
  });

  it.each(['a\nb', 'a\rb', 'a\u001b[2K', 'a\u009b2K', 'a\u202eb', 'a\u200bb', 'a   b', 'diary:rw'])(
    'cannot show the name %j',
    async (name) => {
      home.write({ [name]: '' });
      expect(await report(name)).toBe(false);
      expect(questions).toEqual([]);
    },
  );

  it('gets no secret, closed file or right to write with a folder, also not in the next job', async () => {
    await decide('db', 'always');
    for (let job = 0; job < 2; job += 1) {
      expect(await readAll(...closed)).toEqual(closed.map(() => refused));
      expect((await home.stat('db/a')).zone).toBe('readable');
      expect(await home.read('diary')).toBe(refused);
      await openNextJob();
    }
  });

  it.each(['*', 'd[i]ary', 'diary ', 'x","file":"diary'])('gets only the file that is named %j', async (name) => {
    home.write({ [name]: 'shown' });
    await decide(name, 'always');
    await openNextJob();
    expect(await readAll(name, 'diary')).toEqual(['shown', refused]);
  });

  it.each([
    ['a file becomes a link', 'other/a', { 'other/a': '-> diary' }, 'diary'],
    ['a file becomes a folder', 'other/a', { 'other/a/b': 'x' }, 'other/a/b'],
    ['a file becomes a key', 'other/a', { 'other/a': privateKey }, 'other/a'],
    ['a folder becomes a link', 'other', { other: '-> db' }, 'db/a'],
  ])('gains nothing if %s before the answer', async (_, shown, files, wanted) => {
    await report(shown);
    rmSync(home.at(shown), { recursive: true });
    home.write(files);
    await answer('always');
    expect(await home.read(wanted)).toBe(refused);
    await openNextJob();
    expect(await home.read(wanted)).toBe(refused);
  });
});
