import { spawn } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { once } from 'node:events';
import { locateFile } from '@das/kernel/installation';
import { SystemClock, waitUntil } from '@das/platform/basics';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { readLogin } from './login-variables.js';

interface Account {
  /** The files of the home. */
  readonly files?: Readonly<Record<string, string>>;
  /** The variables that sshd sets. */
  readonly env?: NodeJS.ProcessEnv;
  readonly setup?: string;
}

/** Runs boot.sh. Returns its output, the variables with which it starts a node, and the login that this node reads. */
async function boot({ files = {}, env = {}, setup = '' }: Account) {
  const home = createTestFolder();
  const temp = createTestFolder();
  const all = { node: '#!/bin/sh\nenv', '.profile': '. ~/.bashrc', '.bashrc': '', ...files };
  for (const [name, content] of Object.entries(all)) writeFileSync(join(home, name), `${content}\n`, { mode: 0o755 });
  const account = { SHELL: '/bin/bash', HOME: home, TMPDIR: temp, PATH: `${home}:/usr/bin:/bin`, ...env };
  const { stdin, stdout } = spawn('sh', { env: account, cwd: home });
  // After an error, the script reads no further request.
  stdin.on('error', () => undefined);
  stdin.write(
    `MARK=mark NODE=lab SETUP='${setup}'\n${readFileSync(locateFile('libs/launcher/ssh/scripts/boot.sh'), 'utf8')}`,
  );
  await once(stdout, 'readable');
  stdin.end('use das-1\nstart das-1 plan\n');
  const output = await text(stdout);
  const ofNode = Object.fromEntries([...output.matchAll(/^(\w+)=(.*)/gm)].map((match) => [match[1]!, match[2]!]));
  return { home, temp, output, ofNode, login: readLogin(ofNode) };
}

/** Like the file of Debian after `conda init`. */
const bashrc = `case $- in *i*) ;; *) return ;; esac
export FROM=profile PATH=/conda/bin:$PATH
activate() { [ $1 = ml ] && export ACTIVE=$1 || { printf '\\nNo environment %s.\\nList them.\\n' $1 >&2; false; }; }`;

it('returns the variables of the login after the setup, without those of das and of the session', async () => {
  const kept = { NODE_OPTIONS: '--odd', PYTHONHOME: '/python', TEXT: 'a=é\nb' };
  const env = { ...kept, PYTHONPATH: '/old', SSH_CLIENT: 'laptop', DAS_SLOTS: '2' };

  const { login, ofNode } = await boot({ env, setup: 'PYTHONPATH=/new:$PYTHONPATH' });

  expect(login?.variables).toMatchObject({ ...kept, PYTHONPATH: '/new:/old' });
  expect(Object.keys(login!.variables).filter((name) => /^(SSH|DAS)_/.test(name))).toEqual([]);
  const { NODE_OPTIONS, PYTHONHOME, PYTHONPATH } = ofNode;
  expect({ NODE_OPTIONS, PYTHONHOME, PYTHONPATH }).toEqual({ PYTHONPATH: '/new:/old' });
  expect(statSync(ofNode['DAS_LOGIN_FILE']!).mode & 0o777).toBe(0o600);
});

it('returns nothing on a node that is no SSH host', () => expect(readLogin({ PATH: '/bin' })).toBeUndefined());

describe('the interactive login', () => {
  it('reaches the items but not the node, and leaves no file', async () => {
    const harmful = 'export LD_LIBRARY_PATH=/conda/lib PYTHONHOME=/conda NODE_OPTIONS=--odd';

    const { login, ofNode, home, temp } = await boot({ files: { '.bashrc': `${bashrc}\n${harmful}` } });

    expect(login).toMatchObject({ variables: { FROM: 'profile', PYTHONHOME: '/conda' }, problem: undefined });
    expect(login?.variables['PATH']).toMatch(/^\/conda\/bin:/);
    expect(login?.variables['PATH']?.split(':')).toContain(home);
    expect(JSON.stringify(ofNode)).not.toMatch(/\/conda\b|--odd/);
    expect(readdirSync(temp)).toEqual([]);
  });

  it.each(['activate ml', 'activate ml || exit 1'])('runs the setup line %j with its functions', async (setup) => {
    const { login } = await boot({ files: { '.bashrc': bashrc }, setup });
    expect(login?.variables).toHaveProperty('ACTIVE', 'ml');
  });

  it('reports its own error for a setup line that fails', async () => {
    const { output } = await boot({ files: { '.bashrc': `echo noise >&2\n${bashrc}` }, setup: 'activate typo' });
    expect(output.trim()).toBe('mark error setup  No environment typo. List them.');
  });

  it.each([
    ['prints', 'echo mark error; echo A=1; printf Welcome >&2'],
    ['asks', 'read -p Update? answer; read answer </dev/tty; cat'],
    ['forbids overwriting', 'set -o noclobber; alias env=false'],
    ['replaces its shell', '[ -n "$INNER" ] || INNER=1 exec bash'],
  ])('is read if the profile %s', async (_, line) => {
    const { login } = await boot({ files: { '.bashrc': `${line}\n${bashrc}` }, setup: 'activate ml' });
    expect(login).toMatchObject({ variables: { FROM: 'profile', ACTIVE: 'ml' }, problem: undefined });
  });

  it('does not wait for a background process, and ends it', async () => {
    const { login } = await boot({ files: { '.bashrc': 'sleep 600 & export CHILD=$!' } });
    const status = `/proc/${login!.variables['CHILD']!}/cwd`;
    const hasEnded = async (): Promise<boolean> => !existsSync(status);
    expect(await waitUntil(hasEnded, { clock: new SystemClock(), withinMs: 20_000 })).toBe(true);
  });

  it.each([
    ['hangs', 'sleep 600', '1', 'took more than 1 s'],
    ['needs a terminal', 'exec tty', '20', 'ran no command'],
  ])('gives way to sh if the profile %s', async (_, line, LOGIN_SECONDS, problem) => {
    const account = { files: { '.bashrc': `${bashrc}\n${line}` }, env: { LOGIN_SECONDS } };

    const { login } = await boot({ ...account, setup: 'export SCALE=2' });

    expect(login).toMatchObject({ variables: { SCALE: '2' }, problem: expect.stringContaining(problem) });
    expect(login?.variables).not.toHaveProperty('FROM');
    expect((await boot({ ...account, setup: 'activate ml' })).output).toContain('mark error setup-sh');
  });
});

describe('another shell', () => {
  needs('zsh', 'fish', 'tcsh');
  const files = {
    '.zshrc': 'activate() { export ACTIVE=$1; }',
    '.tcshrc': 'if ($?prompt) alias activate setenv ACTIVE',
  };
  const fishProfile = 'status is-interactive; and function activate; set -gx ACTIVE $argv; end';

  async function bootShell(shell: string, setup: string, ofBash = '') {
    const config = createTestFolder();
    mkdirSync(join(config, 'fish'));
    writeFileSync(join(config, 'fish/config.fish'), fishProfile);
    // Without this folder, fish starts to generate completions from all manual pages.
    mkdirSync(join(config, 'fish/generated_completions'));
    const env = { SHELL: `/usr/bin/${shell}`, XDG_CONFIG_HOME: config, XDG_DATA_HOME: config };
    return (await boot({ files: { ...files, '.bashrc': ofBash }, env, setup })).login;
  }

  it.each(['zsh', 'fish', 'tcsh'])('is read if it is the login shell: %s', async (shell) =>
    expect(await bootShell(shell, 'activate ml')).toHaveProperty('variables.ACTIVE', 'ml'),
  );

  it.each(['zsh', 'fish', 'tcsh'])('is read if bash starts it: exec %s', async (shell) =>
    expect(await bootShell('bash', 'activate ml', `exec ${shell}`)).toHaveProperty('variables.ACTIVE', 'ml'),
  );

  it.each(['fish', 'tcsh'])('leaves a line of sh to sh, and says so: %s', async (shell) =>
    expect(await bootShell(shell, 'SCALE=2; export SCALE')).toMatchObject({
      variables: { SCALE: '2' },
      problem: expect.stringContaining('works only in sh'),
    }),
  );
});
