import { createManifest, place } from '../../testing/manifests.js';
import type { WorkspaceManifest } from '../manifest.js';
import { compareEnvironments, describeEnvironment } from './environment.js';
import { listNamedVariables } from '../named-variables.js';

const parse = (text: string) => Object.fromEntries(text.match(/\S+/g)?.map((word) => word.split(/=(.*)/)) ?? []);

const [host] = place.host.split(' ');

function compare(before: Partial<WorkspaceManifest>, now: Partial<WorkspaceManifest>, given: string[] = []): string {
  const manifest = createManifest(now);
  const environment = describeEnvironment(manifest, btoa);
  const continuation = { environment, named: listNamedVariables(manifest), granted: manifest.grants.variables, given };
  return compareEnvironments(describeEnvironment(createManifest(before), btoa), continuation)
    .map(({ severity, text }) => `${severity}: ${text}`)
    .join(', ');
}

it.each([
  ['cp {} {}$EXT', 'EXT=.up', '', 'error: EXT is no longer set'],
  ['cp {} {}${EXT}', 'EXT=.up', 'EXT=', 'error: EXT is now empty'],
  ['head -n $((2 * N))', 'N=1', '', 'error: N is no longer set'],
  ['f {}', 'BASH_FUNC_f%%=a', '', 'error: the function f is no longer set'],
  ['f {}', 'BASH_FUNC_f%%=$A A=1', 'BASH_FUNC_f%%=$A', 'error: A is no longer set'],
  ['cp {} $TMPDIR/', 'TMPDIR=a', '', 'error: TMPDIR is no longer set'],
  ['cp {} $TMPDIR/', 'TMPDIR=a', 'TMPDIR=b', 'question: TMPDIR has changed'],
  ['echo $A', 'A=', '', 'question: A is no longer set'],
  ['train', 'LR=1', 'LR=2', 'question: LR has changed'],
  ['train', 'DAS_EXT=1', '', 'question: DAS_EXT is no longer set'],
  ['./s.sh', 'TEMP=300', '', 'question: TEMP is no longer set'],
  ['./s.sh', 'TEMP=/tmp', 'TEMP=300', 'question: TEMP has changed'],
  ['./s.sh', 'HOST=db.example.org', '', 'question: HOST is no longer set'],
  ['./s.sh', 'SESSION=2', '', 'question: SESSION is no longer set'],
  ['./s.sh', 'LINES=100', '', 'question: LINES is no longer set'],
  ['./s.sh', 'WINDOW=3', '', 'question: WINDOW is no longer set'],
  ['./s.sh', 'STY=1 WINDOW=30', 'STY=1 WINDOW=0', 'question: WINDOW has changed'],
  ['./s.sh', 'USER=admin MAIL=a@b', '', 'question: MAIL is no longer set, question: USER is no longer set'],
  ['./s.sh', `HOST=${host} HOSTNAME=${host}.lab TMP=/tmp/ STY=1 WINDOW=0`, '', ''],
  ['./s.sh', 'TMPDIR=/scratch/1 TEMP=/scratch/1', 'TMPDIR=/scratch/2 TEMP=/scratch/2', ''],
  ['./s.sh', 'CONDA_PREFIX_1=/opt/conda CONDA_SHLVL=2', 'CONDA_SHLVL=1', ''],
  ['train', '', 'constructor=1', 'question: constructor is new'],
  ['PATH=bin:$PATH train', 'PATH=a', 'PATH=b', 'note: PATH has changed'],
  ['sort', 'LC_ALL=C', '', 'note: LC_ALL is no longer set'],
  ['echo $DAS_JOB $OLDPWD', 'DAS_JOB=j-1 OLDPWD=/', '', ''],
])('%j with %j continues with %j: %j', (shellText, before, now, expected) =>
  expect(compare({ variables: parse(before) }, { shellText, variables: parse(now) })).toBe(expected),
);

it.each([
  ['', 'TERM=b', ['TERM'], ''],
  ['', 'TERM=b', [], 'question: TERM has changed'],
  ['', 'TERM=', [], 'error: TERM is now empty'],
  ['echo $TERM', 'TERM=', ['TERM'], 'error: TERM is now empty'],
])('%j with --env TERM=a continues with %j and --env %j: %j', (shellText, now, given, expected) => {
  const grants = { include: [], variables: ['TERM'] };
  expect(compare({ variables: { TERM: 'a' } }, { shellText, grants, variables: parse(now) }, given)).toBe(expected);
});

it.each<[string, Partial<WorkspaceManifest>]>([
  ['note: the umask has changed', { umask: 0o77 }],
  ['note: the interpreter is /b instead of /a', { interpreter: '/b' }],
  ['question: the folder was replaced', { place: { ...place, folder: { ...place.folder, inode: '1' } } }],
  ['', { place: { ...place, boot: 'next', folder: { ...place.folder, device: '9' } } }],
])('reports %j for %j', (expected, now) => expect(compare({ interpreter: '/a' }, now)).toBe(expected));

describe('the sessions of one user, as recorded on Debian 12,', () => {
  const cron = 'LOGNAME PATH PWD SHELL';
  const ssh = `${cron} LANG MOTD_SHOWN SHLVL SSH_CLIENT SSH_CONNECTION USER _`;
  const sessions = {
    cron,
    'a command over SSH': ssh,
    'a login over SSH': `${ssh} LS_COLORS SSH_TTY TERM`,
    'a local login': `${cron} LS_COLORS MAIL SHLVL TERM USER _`,
    tmux: `${ssh} LS_COLORS TERM TERM_PROGRAM TERM_PROGRAM_VERSION TMUX TMUX_PANE`,
  };
  const usual: Record<string, string> = { USER: 'ann', MAIL: '/var/mail/ann' };
  const open = (names: string, value: string) => ({
    variables: {
      HOME: '/home/ann',
      ...Object.fromEntries(names.split(' ').map((name) => [name, usual[name] ?? value])),
    },
  });

  it.each(Object.entries(sessions))('continue a job of %s without a question', (_, before) => {
    for (const now of Object.values(sessions))
      expect(compare(open(before, 'old'), open(now, 'new'))).not.toMatch(/question|error/);
  });
});
