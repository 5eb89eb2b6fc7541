import type { CopyRefusal } from '@das/contracts';
import { explainRefusal } from './refusals.js';

const folders = { home: '/home/ann', folder: '/home/ann/video' };

it.each<[CopyRefusal, string]>([
  [
    { kind: 'read', path: '/home/ann/.reportrc' },
    'an item reads ~/.reportrc, which other machines may not read. To send it, with any secret in it, add --include ~/.reportrc',
  ],
  [
    { kind: 'write', path: '/home/ann/reports/a.txt' },
    'an item writes ~/reports/a.txt, which other machines may not change. To permit it, add --include ~/reports:rw',
  ],
  [{ kind: 'read', path: '/home/ann/.config/das/login', detail: 'hidden' }, 'which never leaves your machine. .'],
  [
    { kind: 'read', path: '/home/ann/video/.env', detail: 'credential' },
    'which can contain credentials. To give these credentials to other machines, add --include .env',
  ],
  [{ kind: 'write', path: '/home/ann/video/.git/index' }, '.git/index, which only your machine may change. .'],
  [{ kind: 'write', path: '/home/ann/x' }, 'add --include ~/x:rw'],
  [{ kind: 'read', path: '/home/ann/my refs/a.bib' }, "add --include ~/'my refs'"],
  [{ kind: 'read', path: '/home/ann/a/b', detail: 'folder' }, 'add --include ~/a/b'],
  [{ kind: 'read', path: '/home/ann', detail: 'folder' }, 'which other machines may not read. .'],
  [{ kind: 'shared', path: '/home/ann/video/run.log' }, 'an item locks run.log, and other machines cannot see'],
  [{ kind: 'shared', path: '/a', detail: 'open' }, 'an item overwrites /a, which another process has open'],
  [{ kind: 'submitterDisk', path: '/a', detail: 'EACCES' }, 'you lack the right to change /a (EACCES). Check its mode'],
  [{ kind: 'submitterDisk', path: '/a', detail: 'ENOSPC' }, 'cannot store /a (ENOSPC). Make room'],
  [{ kind: 'leftover', path: '/home/anna' }, 'an item leaves /home/anna behind'],
  [{ kind: 'unsupported', path: '/a', detail: 'creates a link' }, 'an item creates a link (/a)'],
  [{ kind: 'untrusted' }, 'das login --trust for this cluster. Run it, or use --sandbox'],
])('explains %j', (refusal, text) => {
  const { message, hint } = explainRefusal(refusal, folders);
  expect(`${message}. ${hint}.`).toContain(text);
});

it('advises a folder for a job in the home that creates other names there', () => {
  const inHome = { home: '/home/ann', folder: '/home/ann' };
  expect(explainRefusal({ kind: 'write', path: '/home/ann/sedA1' }, inHome).hint).toContain('into a folder');
});

it('shows the whole path while the home is unknown', () => {
  expect(explainRefusal({ kind: 'changed', path: '/home/ann/a' }).message).toMatch(/^\/home\/ann\/a has changed/);
});
