import { type PathRules, type PathTraits, decideAccess } from './zones.js';

const expand = (path: string): string => path.replace('~', '/home/ann');
const toSet = (...paths: string[]) => new Set(paths.map(expand));
const writable = ['~/shared', '~/.notes', '/proc', '/dev', '/run', '/opt/out'];
const rules: PathRules = {
  home: toSet('~', '/var/lib/ann'),
  foreign: toSet('/home'),
  open: toSet('~', '~/.config', '~/.cache', '/home/scratch/cache'),
  sealed: toSet('~/shared/cluster', '~/.config/das'),
  credential: toSet('~/.ssh', '~/.aws', '~/.netrc', '~/shared/keys'),
  software: toSet('~/.cargo', '~/code', '~/code/app/.venv', '~/code/app/node_modules'),
  changing: toSet('~/.cargo/registry', '~/diary'),
  cache: toSet('~/.cache', '/var/cache/fontconfig', '/home/scratch/cache'),
  included: toSet(...writable, '~/.aws', '~/.config/das', '~/papers', '~/.config/office', '~/code/app/open/.env'),
  writable: toSet(...writable),
  project: toSet('~/code/app', '/usr/src/app'),
  work: toSet('~/photos', '~/.photos', '/opt/photos'),
  stem: toSet('~/films/a.b'),
  fresh: toSet('/tmp', '~/films', '~'),
  named: toSet('~/job.py', '~/.ssh/job.py', '~/refs'),
};
const file: PathTraits = { kind: 'file', bytes: 10, isLinkedCredential: false, readHead: () => 'text' };
const folder = { kind: 'folder' } as const;
const freeIn = (path: string) => ({ kind: undefined, freeIn: expand(path) });
const closedAt = (path: string) => ({ closedAt: expand(path), ownerOnlyAt: expand(path) });
const containing = (text: string) => ({ readHead: () => text });
const key = containing(`{"key": "-----BEGIN OPENSSH PRIVATE KEY-----\\n${'A'.repeat(70)}`);
const password = containing('password = x');

const table: [path: string, expected: string, traits?: Partial<PathTraits>][] = [
  ['/proc/self/environ', 'hidden'],
  ['/dev/sda', 'private hidden', { kind: 'other' }],
  ['/run/user/1000/keyring', 'private hidden'],
  ['~/shared/cluster/token', 'private hidden'],
  ['~/shared/.das/token', 'private hidden'],
  ['~/.config/das/login', 'private hidden'],
  ['~/shared/.das-staged-1', 'absent private'],

  ['~/.ssh', 'private credential', folder],
  ['~/.ssh/new', 'private credential', freeIn('~/.ssh')],
  ['~/.ssh/job.py', 'private credential'],
  ['~/.netrc', 'private credential', freeIn('~')],
  ['~/.ssh2', 'state'],
  ['~/.aws/credentials', 'state', { ...password, ...closedAt('~/.aws') }],
  ['~/shared/keys/a', 'private credential'],
  ['~/shared/.env', 'private credential', password],
  ['~/code/app/open/.env', 'work', password],
  ['~/code/app/a', 'private credential', { isLinkedCredential: true }],
  ['~/code/app/id.txt', 'private credential', key],
  ['~/code/app/id.txt', 'work', { readHead: undefined }],
  ['~/code/app/parse.py', 'work', containing('HEADER = "-----BEGIN RSA PRIVATE KEY-----"\npassword = read()')],
  ['~/code/app/.env', 'work', containing('DEBUG=1\nTOKEN=${CI_TOKEN}\nPASSWORD=""')],
  ['~/code/app/.env', 'private credential', containing('OPENAI_KEY=abc')],
  ['~/.npmrc', 'state', containing('fund=false')],
  ['~/.npmrc', 'private credential', containing('//registry.npmjs.org/:_authToken=abc')],
  ['~/code/app/tokenizer_config.json', 'work', containing('{"bos_token": "<s>", "token": null}')],
  ['~/code/app/package.json', 'work', containing('{"dependencies": {"jsonwebtoken": "^9.0.2"}}')],
  ['~/code/app/token', 'private credential'],
  ['~/code/app/token', 'work', freeIn('~/code/app')],
  ['~/code/app/credentials.json', 'private credential'],
  ['~/code/app/credentials.py', 'work'],
  ['~/code/app/a.tfstate', 'private credential'],
  ['~/.psql_history', 'private credential'],
  ['~/.cargo/credentials.toml', 'private credential'],
  ['~/code/library/.env', 'private credential', password],
  ['~/code/app/.venv/lib/site-packages/a/credentials.json', 'software', password],
  ['~/code/app/.venv/lib/site-packages/a/test.pem', 'private credential', key],
  ['~/code/app/site-packages/a.json', 'private credential', password],
  ['~/.cargo/bin/tool', 'software', containing('#!/bin/sh\npassword=x')],
  ['/usr/lib/libtls.so', 'software', containing(`\0${key.readHead()}`)],
  ['/etc/app.conf', 'private credential', password],
  ['/etc/nsswitch.conf', 'software', password],

  ['/usr/bin/sort', 'software'],
  ['/usr/missing', 'software', freeIn('/usr')],
  ['/etc/ssh/ssh_config', 'software'],
  ['/etc/shadow', 'private', closedAt('/etc/shadow')],
  ['/var/lib/ann/notes', 'private'],
  ['/opt/photos/a', 'software'],
  ['~/.cargo/registry/a', 'readable'],
  ['~/.cargo/bin/cargo', 'software', closedAt('~/.cargo')],
  ['~/code/app/.venv/lib/a.py', 'software'],
  ['~/code/app/node_modules/.pnpm/a/index.js', 'software'],

  ['~/code/app/node_modules/.vite/a', 'cache'],
  ['~/.cargo/.package-cache', 'cache'],
  ['~/code/app/.venv/.lock', 'cache'],
  ['~/.cache/dconf/user', 'absent cache', closedAt('~/.cache/dconf')],
  ['~/code/app/__pycache__/a.pyc', 'cache'],
  ['~/code/app/.venv/lib/__pycache__', 'cache', freeIn('~/code/app/.venv/lib')],
  ['~/other/__pycache__/a.pyc', 'absent cache'],
  ['~/.cache/pip/a', 'cache', closedAt('~/.cache')],
  ['/home/scratch/cache/a', 'cache'],
  ['/var/cache/fontconfig/a', 'cache'],
  ['/tmp/hsperfdata_ann/12', 'absent cache'],

  ['~/code/app', 'work', folder],
  ['~/code/app/.t1', 'work', freeIn('~/code/app')],
  ['~/code/app/own', 'work', closedAt('~/code/app/own')],
  ['~/code/app/.git/HEAD', 'readable'],
  ['~/shared/.git/hooks/x', 'readable', freeIn('~/shared/.git/hooks')],
  ['/usr/src/app/a', 'work'],
  ['/opt/out/a', 'work'],
  ['~/photos/a.jpg', 'work'],
  ['~/.photos/a.jpg', 'readable'],
  ['~/.notes/a', 'work'],
  ['~/films/a.b.mp4', 'work'],
  ['~/films/a.b.en.srt', 'work'],
  ['~/films/a.b', 'private', folder],
  ['~/films/a.bc.srt', 'private'],
  ['~/films/new.txt', 'work', freeIn('~/films')],
  ['~/films', 'private', folder],
  ['/tmp/new/a', 'work', freeIn('/tmp')],

  ['~/papers/a', 'readable', closedAt('~/papers/a')],
  ['~/.config/office/user/a', 'state', closedAt('~/.config/office/user')],
  ['~/job.py', 'readable', closedAt('~/job.py')],
  ['~/refs/a', 'readable', closedAt('~/refs')],
  ['~/refs/a', 'readable', { closedAt: expand('~/refs/a') }],
  ['~/refs/a', 'private', closedAt('~/refs/a')],

  ['~', 'private', folder],
  ['~/diary/a', 'private'],
  ['/home/bob/.vimrc', 'private'],
  ['~/.config/app/a', 'private', closedAt('~/.config/app')],
  ['/data/lab/a', 'private', { closedAt: '/data/lab' }],
  ['~/.config/app/a', 'state', closedAt('~/.config')],
  ['~/.reportrc', 'state', closedAt('~')],
  ['~/.reportrc', 'state', freeIn('~')],
  ['/data/a', 'readable'],
  ['/', 'readable', folder],
  ['/tmp/old/new', 'readable', freeIn('/tmp/old')],
];

it.each(table.map(([path, expected, traits = {}]) => ({ path, expected, traits })))(
  '$path is $expected',
  ({ path, expected, traits }) => {
    const { zone, isAbsent, secret } = decideAccess(rules, expand(path), { ...file, ...traits });
    expect([isAbsent && 'absent', zone, secret?.detail].filter(Boolean).join(' ')).toBe(expected);
  },
);
