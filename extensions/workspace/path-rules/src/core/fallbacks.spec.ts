import type { FallbackReason } from '@das/contracts';
import { explainFallback, findInclude } from './fallbacks.js';

const folders = { home: '/home/ann', folder: '/home/ann/video' };

it.each<[FallbackReason, string]>([
  [{ kind: 'read', path: '/home/ann/.reportrc' }, 'an item reads ~/.reportrc, which other machines may not read. .'],
  [{ kind: 'write', path: '/home/ann/r/a' }, 'an item writes ~/r/a, which other machines may not change. .'],
  [{ kind: 'read', path: '/home/ann/.config/das/login', detail: 'hidden' }, 'which never leaves your machine. .'],
  [{ kind: 'read', path: '/home/ann/video/.env', detail: 'credential' }, '.env, which can contain credentials'],
  [{ kind: 'write', path: '/home/ann/video/.git/index' }, 'only your machine may change. Run Git once before or after'],
  [{ kind: 'write', path: '/home/ann/video/.das/a' }, 'only your machine may change. .'],
  [{ kind: 'shared', path: '/home/ann/video/target/.lock' }, 'see that lock. Give each item its own build folder'],
  [{ kind: 'changed', path: '/in' }, 'Either another item writes it, or you or a program changed it'],
  [{ kind: 'changed', path: '/tmp.txt', detail: 'written' }, 'If several items write this file, results can be wrong'],
  [{ kind: 'shared', path: '/a', detail: 'open' }, 'an item overwrites /a, which another process has open'],
  [{ kind: 'submitterDisk', path: '/a', detail: 'EACCES' }, 'you lack the right to change /a (EACCES). Check its mode'],
  [{ kind: 'submitterDisk', path: '/a', detail: 'ENOSPC' }, 'cannot store /a (ENOSPC). Make room'],
  [{ kind: 'leftover', path: '/home/anna' }, 'an item leaves /home/anna behind'],
  [{ kind: 'unsupported', path: '/a', detail: 'creates a link' }, 'an item creates a link (/a)'],
  [{ kind: 'untrusted' }, 'das login --trust for this cluster. Run it, or use --sandbox'],
])('explains %j', (refusal, text) => {
  const { message, hint } = explainFallback(refusal, folders);
  expect(`${message}. ${hint}.`).toContain(text);
});

it('advises a folder for a job in the home that creates other names there', () => {
  const inHome = { home: '/home/ann', folder: '/home/ann' };
  expect(explainFallback({ kind: 'write', path: '/home/ann/sedA1' }, inHome).hint).toContain('into a folder');
});

it('shows the whole path while the home is unknown', () => {
  expect(explainFallback({ kind: 'changed', path: '/home/ann/a' }).message).toMatch(/^\/home\/ann\/a has changed/);
});

it.each<[FallbackReason, string]>([
  [{ kind: 'changed', path: '/a', detail: 'written' }, 'clash'],
  [{ kind: 'shared', path: '/a', detail: 'open' }, 'clash'],
  [{ kind: 'changed', path: '/a' }, 'refused'],
  [{ kind: 'read', path: '/home/ann/a' }, 'access'],
  [{ kind: 'write', path: '/home/ann/video/.git/index' }, 'refused'],
])('classifies %j', (refusal, kind) => expect(explainFallback(refusal, folders).topic.kind).toBe(kind));

it.each<[FallbackReason, object]>([
  [
    { kind: 'read', path: '/home/ann/.reportrc' },
    { place: '~/.reportrc', risk: 'hidden' },
  ],
  [
    { kind: 'write', path: '/home/ann/r/a' },
    { access: 'writes ~/r/a', place: '~/r', isWritten: true },
  ],
  [
    { kind: 'read', path: '/home/ann/video/.env', detail: 'credential' },
    { place: '~/video/.env', risk: 'credential' },
  ],
  [{ kind: 'read', path: '/home/ann/my refs/a.bib' }, { place: "~/'my refs/a.bib'" }],
  [{ kind: 'read', path: '/home/ann/a/b', detail: 'folder' }, { place: '~/a/b' }],
  [{ kind: 'read', path: '/home/ann/a [1]/b' }, { place: "~/'a [1]/b'" }],
])('finds the flag for %j', (refusal, include) => expect(findInclude(refusal, folders)).toMatchObject(include));

it.each(['', '/*/a', '/a\nnote: b/c', '/a  b/c', '/a:rw/b'])('offers no flag for ~%j', (name) =>
  expect(findInclude({ kind: 'write', path: `/home/ann${name}` }, folders)).toBeUndefined(),
);

it.each([
  ['Documents/rates.csv', [], '~/Documents/rates.csv'],
  ['Documents/library/a', [], '~/Documents/library/a'],
  ['db/a', ['db/a', 'other/b'], '~/db/a'],
  ['db/a', ['db/b'], '~/db'],
  ['db/1/a', ['db/2/a'], '~/db/1/a'],
  ['db/1/a', ['db/2/a', 'db/3/a'], '~/db'],
  ['a', ['b', 'c'], '~/a'],
])('a read of %s after %j needs %s', (name, earlier, place) => {
  const locate = (one: string): string => `${folders.home}/${one}`;
  expect(findInclude({ kind: 'read', path: locate(name) }, folders, earlier.map(locate))?.place).toBe(place);
});
