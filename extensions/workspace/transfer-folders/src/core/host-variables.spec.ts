import type { Variables } from '@das/contracts';
import type { RemoteSettings } from '@das/contracts/file-protocol';
import type { OwnDisk } from './host-places.js';
import {
  type VariableUses,
  classifyVariables,
  combineWithLogin,
  listVariablePaths,
  moveVariables,
} from './host-variables.js';

const paths = ['/', '/home', '/home/ann', '/tmp', '/usr/bin'];
const disk: OwnDisk = {
  exists: (path) => paths.includes(path),
  isWritable: (path) => path === '/home/ann',
  findZone: (path) => (/^\/usr|venv/.test(path) ? 'software' : 'work'),
};
const folders = { root: '/root', temp: '/temp', loginHome: '/home/bob' };

function describeJob(variables: Variables, uses: Partial<VariableUses> = {}): RemoteSettings {
  const transfer = classifyVariables(variables, { granted: [], named: new Set(), mentioned: [], ...uses }, disk);
  return { variables, transfer, home: '/home/ann', folder: '/home/ann/project' } as unknown as RemoteSettings;
}

/** Returns what an item gets on a host whose login has no variables. */
const combineAll = (settings: RemoteSettings): Variables => ({
  ...moveVariables(settings, folders),
  ...combineWithLogin(settings, {}),
});

it('gives a host its own paths, and never an empty variable for a folder of data', () => {
  const sent = {
    USER: 'ann',
    SCALE: '2',
    CFLAGS: '-O2 -I/usr/bin',
    DB: '/data/db/nt',
    CC: '/usr/bin/cc',
    LD_PRELOAD: 'granted',
  };
  const dropped = { PATH: '/x', LD_LIBRARY_PATH: 'lib', VIRTUAL_ENV: '/home/ann/venv', LOGNAME: 'ann' };
  const variables = { ...sent, ...dropped, OUT: '/home/ann/.out', LIBS: 'a:/usr/bin:/tmp' };
  const settings = describeJob(variables, { granted: ['LD_PRELOAD'], named: new Set(['USER', 'CC', 'PATH']) });
  const login = { PATH: '/host', CUDA_HOME: '/cuda' };
  expect(combineWithLogin(settings, { ...login, SCALE: '1', OUT: '' })).toEqual({ ...sent, ...login });
  expect(moveVariables(settings, folders)).toEqual({ OUT: '/root/home/ann/.out', LIBS: 'a:/usr/bin:/root/tmp' });
});

it.each([
  ['TMP', 'work', 'work'],
  ['TEMP', '300', '300'],
  ['MAIL', 'ann@example.org', 'ann@example.org'],
  ['LD_WINDOW', '5', '5'],
  ['XDG_DATA_HOME', 'work', 'work'],
  ['TMP', '/tmp/work', '/root/tmp/work'],
  ['XDG_CACHE_HOME', '/tmp/cache', '/root/tmp/cache'],
  ['XDG_CACHE_HOME', '/home/ann/.cache/', '/home/bob/.cache'],
  ['TMP', '/tmp', '/temp'],
  ['TEMP', '/tmp/', '/temp'],
  ['VENV', '/home/ann/venv', '/root/home/ann/venv'],
  ['TMPDIR', 'work', '/temp'],
  ['TMPDIR', '/dev/shm', '/temp'],
])('sends %s=%s if the command names it, and gives a script %s', (name, value, ofScript) => {
  const variables = { [name]: value };
  expect(combineAll(describeJob(variables, { named: new Set([name]) }))).toEqual(variables);
  expect(combineAll(describeJob(variables))).toEqual({ [name]: ofScript });
});

it.each(['TMPDIR', 'TMP', 'TEMP'])('does not let the login replace %s, whose folder an item may empty', (name) => {
  const login = { [name]: '/tmp' };
  expect(combineWithLogin(describeJob({ [name]: '/tmp/work' }), login)).toEqual({});
  expect(combineWithLogin(describeJob({}), login)).toEqual(login);
});

it('does not let the login replace a folder of the project, but another one', () => {
  const settings = describeJob({ WORK: '/home/ann/project/work', GENOMES: '/home/ann/genomes' });
  expect(combineWithLogin(settings, { WORK: '/all-my-work', GENOMES: '/genomes' })).toEqual({ GENOMES: '/genomes' });
});

it('lets the usual folders follow a home that is in the transfer folder, except for the cache', () => {
  const settings = describeJob({ XDG_CONFIG_HOME: '/home/ann/.config', XDG_CACHE_HOME: '/home/ann/.cache' });
  expect(combineAll(settings)).toHaveProperty('XDG_CONFIG_HOME', '/home/bob/.config');
  expect(combineAll({ ...settings, transfer: { ...settings.transfer!, movesHome: true } })).toEqual({
    XDG_CONFIG_HOME: '/root/home/ann/.config',
    XDG_CACHE_HOME: '/home/bob/.cache',
  });
});

it('withholds a path of software only if a tool has set its variable', () => {
  const prefix = '/home/ann/venv';
  const ofTools = { CONDA_PREFIX: prefix, CONDA_PREFIX_1: `${prefix}1`, PROJ_DATA: `${prefix}/proj`, GEM_HOME: prefix };
  expect(combineAll(describeJob({ ...ofTools, ENV_DIR: prefix }))).toEqual({ ENV_DIR: `/root${prefix}` });
});

it('takes the locale from the submitter, and the state of conda from the login', () => {
  const settings = describeJob({ LANG: 'de_DE.UTF-8', CONDA_DEFAULT_ENV: 'base', CONDA_SHLVL: '1' });
  const login = { LC_ALL: 'C', LC_NUMERIC: 'C', LANGUAGE: 'fr', CONDA_DEFAULT_ENV: 'ml' };
  expect(combineWithLogin(settings, login)).toEqual({ LANG: 'de_DE.UTF-8', CONDA_DEFAULT_ENV: 'ml' });
});

it('requires the withheld variables that the command mentions', () => {
  const withheld = { JAVA_HOME: '/usr/java', XDG_SESSION_ID: '3', VIRTUAL_ENV: '/home/ann/venv' };
  const others = { PWD: '/home/ann', LD_PRELOAD: '', OUT: '/tmp', SCALE: '2' };
  const mentioned = Object.keys({ ...withheld, ...others });
  const { transfer } = describeJob({ ...withheld, ...others, PYTHONHOME: '/usr' }, { mentioned });
  expect(transfer?.requiredVariables).toEqual(Object.keys(withheld));
});

it('moves a folder of the project, also if `--env` names it or the project lies in a system folder', () => {
  const project = '/usr/bin';
  const settings = describeJob({ OUT: '/usr/bin/work', PATH: '/usr/bin' }, { granted: ['OUT', 'PATH'], project });
  const ofProject = { ...settings, transfer: { ...settings.transfer!, project } };
  expect(combineAll(ofProject)).toEqual({ OUT: '/root/usr/bin/work', PATH: '/usr/bin' });
});

it('lists the paths in the transfer folder to which variables can lead', () => {
  const variables = { OUT: '/home/ann/out', LIBS: '/usr/bin:/tmp', WORK: 'work', DB: '/data/db/nt', PATH: 'bin' };
  expect(listVariablePaths(describeJob(variables))).toEqual(['/home/ann/out', '/tmp', 'work']);
});
