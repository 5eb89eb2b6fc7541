// @tier ci
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import type { ProcessIo } from '../process-io.js';
import { buildProgram } from '../program.js';
import { listCommands } from './command-tree.js';
import { scriptFormats } from './completion.js';

/** Python program: types a line, Tab and Enter into a shell in a terminal. The function `das` of that shell saves its arguments. */
const typist = `
import os, pty, sys
setup, line, *shell = sys.argv[1:]
pid, terminal = pty.fork()
if pid == 0:
    os.execvp(shell[0], shell)
def wait_for_prompt():
    seen = b''
    while b'ready>' not in seen:
        seen += os.read(terminal, 4096)
os.write(terminal, setup.encode() + b'; das() { echo "das $*" >.line; }; PS1=ready\\\\>\\n')
wait_for_prompt()
os.write(terminal, line.encode() + b'\\t\\nexit\\n')
try:
    while os.read(terminal, 4096): pass
except OSError: pass
os.waitpid(pid, 0)
print(open('.line').read())
`;

describe.each(['bash', 'zsh', 'fish'] as const)('the completion in %s', (shell) => {
  needs('python');
  if (shell === 'zsh') needs('zsh');
  if (shell === 'fish') needs('fish');
  const folder = createTestFolder();
  const run = (program: string, ...args: string[]): string =>
    execFileSync(program, args, {
      cwd: folder,
      env: { PATH: process.env['PATH'], HOME: join(folder, '.home'), TERM: 'dumb' },
      timeout: 30_000,
    })
      .toString()
      .trim();
  const complete = {
    bash: (line: string) => run('python3', '-c', typist, 'source .script', line, 'bash', '--norc'),
    zsh: (line: string) =>
      run('python3', '-c', typist, 'autoload compinit; compinit -u; source ./.script', line, 'zsh', '-f'),
    fish: (line: string) => {
      const offers = run('fish', '-c', 'source .script; complete -C $argv[1]', line).replace(/\t.*/g, '');
      return offers === '' ? line : line.replace(/\S*$/, offers);
    },
  }[shell];

  beforeAll(() => {
    for (const name of ['.home', 'data']) mkdirSync(join(folder, name));
    writeFileSync(join(folder, 'dance.py'), '');
    writeFileSync(join(folder, '.script'), scriptFormats[shell](listCommands(buildProgram({} as ProcessIo, '0'))));
  });

  it.each([
    ['das servi', 'das service'],
    ['das --home data service un', 'das --home data service uninstall'],
    ['das job pau', 'das job pause'],
    ['das cluster rotate-keys gos', 'das cluster rotate-keys gossip'],
    ['das cluster backup dan', 'das cluster backup dance.py'],
    ['das join --det', 'das join --detach'],
    ['das up --superv', 'das up --superv'],
    ['das jobs --state succ', 'das jobs --state succeeded'],
    ['das jobs --state=succ', 'das jobs --state=succeeded'],
    ['das run --format cs', 'das run --format csv'],
    ['das nodes --state succ', 'das nodes --state succ'],
    ['das run --limit cpu', 'das run --limit cpu-time='],
    ['das cluster rotate-keys g', 'das cluster rotate-keys gossip'],
    ['das run dan', 'das run dance.py'],
    ['das run x --output dan', 'das run x --output dance.py'],
    ['das run x --cpus dan', 'das run x --cpus dan'],
    ['das status --home da', 'das status --home data'],
    ['das exec -- cat dan', 'das exec -- cat dance.py'],
  ])('turns `%s` into `%s`', (typed, completed) => expect(complete(typed).replace(/\/$/, '')).toBe(completed));
});
