import { readFileSync } from 'node:fs';
import { decodeExactly } from '@das/bundles';
import type { Variables } from '@das/contracts';
import type { Env } from '@das/platform';
import { isLocalVariable, shellVariables } from '@das/local-workspaces';

/** The login on an SSH host, after `DAS_SSH_SETUP` (ADR 30). */
export interface Login {
  /** Those of `das` and of the SSH session are omitted. */
  readonly variables: Variables;
  /** Set if the variables are those of `ssh HOST COMMAND`, and not of an interactive login. It says why, and what to do. */
  readonly problem: string | undefined;
}

/** Reads what `libs/launcher/ssh/scripts/boot.sh` has saved. Returns undefined on any other node. @throws file system errors. */
export function readLogin({ DAS_LOGIN_FILE: file }: Env): Login | undefined {
  if (!file) return undefined;
  const [ofCommand = '', ofLogin = '', ...problem] = readFileSync(file, 'utf8').split(':');
  const plain = parseVariables(ofCommand);
  if (ofLogin === '') return { variables: plain, problem: explainProblem(problem.join(':')) };
  const interactive = parseVariables(ofLogin);
  // Debian's /etc/profile replaces the PATH. A program that `ssh HOST COMMAND` finds must not get lost by that.
  const folders = [interactive, plain].flatMap(({ PATH }) => PATH?.split(':') ?? []);
  return { variables: { ...interactive, PATH: [...new Set(folders)].join(':') }, problem: undefined };
}

/** Parses the output of `env -0 | base64`. */
function parseVariables(encoded: string): Variables {
  const entries = decodeExactly(Buffer.from(encoded, 'base64')).split('\0');
  return Object.fromEntries(
    entries.flatMap((entry) => {
      const [name, value] = entry.split(/=(.*)/s);
      return !name || value === undefined || shellVariables.has(name) || isLocalVariable(name) ? [] : [[name, value]];
    }),
  );
}

function explainProblem(text: string): string {
  const [code, detail = ''] = text.split(/ (.*)/s);
  if (code === 'setup')
    return `DAS_SSH_SETUP works only in sh, and not in its login shell (${detail.trim()}). Write the line for that shell`;
  const event = code === 'slow' ? `took more than ${detail} s` : 'ran no command';
  return `its login shell ${event}. Let the profile there skip tmux and prompts unless \`[ -t 0 ]\` finds a terminal, and run \`das down\``;
}
