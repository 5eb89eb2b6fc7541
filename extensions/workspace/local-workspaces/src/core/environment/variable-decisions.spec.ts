import { createManifest } from '../../testing/manifests.js';
import type { WorkspaceManifest } from '../manifest.js';
import { selectJobVariables } from '../variables.js';
import { findPrivateVariables, formatDecisions, parseDecisions, parseVariableAnswer } from './variable-decisions.js';

const createJob = (names: string, changes: Partial<WorkspaceManifest> = {}) =>
  createManifest({ variables: Object.fromEntries(names.split(' ').map((name) => [name, 'x'])), ...changes });
const listUndecided = (job: WorkspaceManifest) => findPrivateVariables(job, new Map()).undecided;

it('needs no decision for the shell, the locale, the terminal, search paths, the session and Slurm', () => {
  const names =
    'PATH PWD BASH_FUNC_f%% LC_ALL TERM JAVA_HOME SSH_AUTH_SOCK SUDO_ASKPASS DISPLAY SLURM_JOB_ID DAS_TOKEN';
  expect(listUndecided(createJob(names))).toEqual([]);
});

it.each([
  'WIDTH',
  'AWS_SECRET_ACCESS_KEY',
  'AWS_SESSION_TOKEN',
  'BW_SESSION',
  'CI_JOB_TOKEN',
  'DAS_OF_THE_USER',
  'DIRENV_DIFF',
  'GITHUB_TOKEN',
  'NODE_AUTH_TOKEN',
  'SLURM_JWT',
  'SSH_PRIVATE_KEY',
  'VSCODE_GIT_IPC_AUTH_TOKEN',
])('needs a decision for %s', (name) => expect(listUndecided(createJob(name))).toEqual([name]));

it('needs a decision for a listed variable with a login in its URL', () =>
  expect(listUndecided(createManifest({ variables: { NATS_URL: 'nats://ada:pw@hub' } }))).toEqual(['NATS_URL']));

it('takes --env for a decision on its variables, and the option env for one on all', () => {
  const grants = { include: [], variables: ['A'] };
  expect(listUndecided(createJob('A B', { grants }))).toEqual(['B']);
  expect(listUndecided(createJob('A B', { grants: { ...grants, hasOnlyNamedVariables: true } }))).toEqual([]);
});

it('applies the setting only to the variables without a decision', () => {
  const decisions = parseDecisions('send A\nomit B');
  const job = createJob('A B C');
  expect(findPrivateVariables(job, decisions)).toEqual({ undecided: ['C'], omitted: ['B'], needed: [] });
  expect(findPrivateVariables(job, decisions, 'send')).toEqual({ undecided: [], omitted: ['B'], needed: [] });
  expect(findPrivateVariables(job, decisions, 'omit')).toEqual({ undecided: [], omitted: ['B', 'C'], needed: [] });
});

it('never omits a variable that the command names', () =>
  expect(findPrivateVariables(createJob('OUT B', { shellText: 'rm -r $OUT/{}' }), new Map(), 'omit')).toEqual({
    undecided: [],
    omitted: ['B'],
    needed: ['OUT'],
  }));

it.each([
  ['MAKEFLAGS', 's -j2 -- B=2 PIN=1234'],
  ['MAKEFLAGS', ' -- PIN:=1234'],
  ['SLURM_EXPORT_ENV', 'ALL,PIN=1234'],
])('omits %s=%s together with the variable whose value it repeats', (name, value) => {
  const job = createManifest({ variables: { [name]: value, PIN: '1234', IN: 'x' } });
  expect(findPrivateVariables(job, parseDecisions('omit PIN'), 'send').omitted).toEqual([name, 'PIN'].sort());
  expect(findPrivateVariables(job, parseDecisions('omit IN'), 'send').omitted).toEqual(['IN']);
  expect(listUndecided(job)).toEqual(['IN', 'PIN']);
});

it('gives no worker an omitted variable', () =>
  expect(selectJobVariables(createJob('A B', { grants: { include: [], variables: [], omitted: ['B'] } }))).toEqual({
    A: 'x',
  }));

it.each([
  ['all', 'send A\nsend B\n'],
  [' none ', 'omit A\nomit B\n'],
  ['B', 'omit A\nsend B\n'],
  ['A, B', 'send A\nsend B\n'],
  ['', undefined],
  ['y', undefined],
  ['echo A', undefined],
  ['constructor', undefined],
])('reads the answer %j', (line, text) => {
  const decisions = parseVariableAnswer(['A', 'B'], line);
  expect(decisions && formatDecisions(decisions)).toBe(text);
});

it('lets the last line of a variable count, and ignores wrong lines', () =>
  expect([...parseDecisions('send A\n# send B\nsned C\n omit  A \n')]).toEqual([['A', 'omit']]));
