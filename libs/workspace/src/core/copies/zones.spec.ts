import { toPathPattern } from './path-patterns.js';
import { type PathRules, type PathTraits, decideAccess } from './zones.js';

const expand = (path: string): string => path.replace('~', '/home/ann');
const toSet = (...paths: string[]) => new Set(paths.map(expand));
const rules: PathRules = {
  homes: ['/home/ann', '/var/lib/ann'],
  hidden: toSet('~/.ssh', '~/shared/cluster'),
  included: toSet('~/shared', '~/code/app/.config', '/proc', '/dev'),
  includedPatterns: [toPathPattern('/data/*.csv', (folder) => folder)!],
  environments: toSet('~/.local/bin', '~/code', '~/code/app/.venv', '~/code/app/bin'),
  caches: toSet('~/.cache/fontconfig'),
  emptyFolders: toSet('~/.cache'),
  project: expand('~/code/app'),
  workFolders: toSet('~/code/app', '~/.photos', '/opt/work'),
  files: toSet('~/films/a.b.mp4', '~/.notes', '~/films/tls.key'),
  stems: new Map([[expand('~/films'), new Set(['a.b'])]]),
  programs: toSet('~/job.py', '~/.ssh/job.py'),
};
const file: PathTraits = {
  kind: 'file',
  bytes: 10,
  freeIn: undefined,
  isPublic: true,
  isHiddenFile: false,
  isContentUsed: true,
  readHead: () => 'text',
};
const folder = { kind: 'folder' } as const;
const freeIn = (path: string) => ({ kind: undefined, freeIn: expand(path) });
const key = { readHead: () => '{"key": "-----BEGIN OPENSSH PRIVATE KEY-----' };
const password = { readHead: () => 'password = x' };

const table: [path: string, expected: string, traits?: Partial<PathTraits>][] = [
  ['~/.ssh', 'hidden', folder],
  ['~/.ssh/new', 'hidden', freeIn('~/.ssh')],
  ['~/.ssh/job.py', 'hidden'],
  ['~/.ssh2', 'private'],
  ['~/shared/cluster/token', 'hidden'],
  ['~/shared/.das/token', 'hidden'],
  ['~/code/app/a', 'hidden', { isHiddenFile: true }],
  ['/proc/self/environ', 'hidden'],
  ['/proc', 'private', folder],
  ['/dev/sda', 'private', { kind: 'other' }],
  ['~/shared/.das-staged-1', 'absent private'],

  ['~/shared/.env', 'work', key],
  ['~/code/app/.config/a', 'work'],
  ['~/shared/.git/hooks/x', 'software'],
  ['/data/a.csv', 'work'],
  ['/data/a.txt', 'private'],

  ['~/.local/bin/tool', 'software'],
  ['~/code/library/secrets.py', 'software'],
  ['~/code/library/.env', 'private'],
  ['~/code/app/.venv/lib/cacert.pem', 'software'],
  ['~/code/app/bin/tool', 'software'],
  ['~/code/app/web/node_modules/.bin/tsc', 'software'],
  ['~/code/app/new/pyvenv.cfg', 'software', freeIn('~/code/app')],
  ['~/other/node_modules/a.js', 'private'],

  ['~/code/app/__pycache__/a.pyc', 'cache'],
  ['~/code/app/.venv/lib/__pycache__', 'cache', freeIn('~/code/app/.venv/lib')],
  ['~/shared/__pycache__/a.pyc', 'cache'],
  ['~/other/__pycache__/a.pyc', 'absent cache'],
  ['~/.cache/fontconfig/a', 'cache'],
  ['~/.cache', 'cache', freeIn('~')],
  ['~/.cache', 'private', folder],
  ['/tmp/hsperfdata_ann/12', 'absent cache'],

  ['~/code/app', 'work', folder],
  ['~/code/app/out/a', 'work', freeIn('~/code/app')],
  ['~/.photos/a.jpg', 'work'],
  ['~/code/app/.env', 'private'],
  ['~/code/app/.git/hooks/x', 'private', freeIn('~/code/app/.git/hooks')],
  ['~/code/app/.cache/node_modules/a', 'private'],
  ['~/code/app/a.PEM', 'private'],
  ['~/code/app/credentials/a', 'private'],
  ['~/code/app/secrets.yaml', 'private'],
  ['~/code/app/a.tfstate', 'private'],
  ['~/code/app/id', 'private', key],
  ['~/code/app/id', 'work', { ...key, isContentUsed: false }],
  ['/opt/work/.env', 'private'],

  ['~/films/a.b.mp4', 'work'],
  ['~/films/a.b.en.srt', 'work'],
  ['~/films/a.b', 'private', folder],
  ['~/films/a.b.key', 'private'],
  ['~/films/a.bc.srt', 'private'],
  ['~/films/new.txt', 'work', freeIn('~/films')],
  ['~/films/.profile', 'private', freeIn('~/films')],
  ['~/films/bin/ls', 'private', freeIn('~/films')],
  ['~/films', 'private', folder],
  ['~/films/tls.key', 'private'],
  ['~/.notes', 'work'],
  ['~/job.py', 'software'],

  ['/usr/bin/sort', 'software'],
  ['/lib64', 'software', { kind: 'link' }],
  ['/usr/missing', 'software', freeIn('/usr')],
  ['/var/lib/db/table', 'private', { isPublic: false }],
  ['/var/lib/ann/.bashrc', 'private'],
  ['/var/log/syslog', 'private'],
  ['/usrdata/a', 'private'],
  ['/etc', 'software', folder],
  ['/etc/fonts/fonts.conf', 'software'],
  ['/etc/shadow', 'absent software', { isPublic: false }],
  ['/etc/ssh/ssh_config', 'absent software'],
  ['/etc/ssl/private/a', 'absent software'],
  ['/etc/ssl/certs/Private_CA.pem', 'software', { kind: 'link' }],
  ['/etc/app.conf', 'absent software', password],
  ['/etc/nsswitch.conf', 'software', password],
  ['/etc/app.conf', 'private', { isPublic: false }],

  ['/tmp', 'temporary', folder],
  ['/var/tmp/new/a', 'temporary', freeIn('/var/tmp')],
  ['/tmp/old', 'private'],
  ['/tmp/old/new', 'private', freeIn('/tmp/old')],
  ['/', 'private', folder],
  ['~', 'private', folder],
  ['~/.reportrc', 'private', freeIn('~')],
];

it.each(table.map(([path, expected, traits = {}]) => ({ path, expected, traits })))(
  '$path is $expected',
  ({ path, expected, traits }) => {
    const { zone, isAbsent } = decideAccess(rules, expand(path), { ...file, ...traits });
    expect(isAbsent ? `absent ${zone}` : zone).toBe(expected);
  },
);
