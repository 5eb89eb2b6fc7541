/* Explains why a host takes no part. OpenSSH reports each failure with the exit code 255, so only its text shows the cause. */
import { formatShellWords, toOneLine } from '@das/kernel';
import type { Target } from './targets.js';

/**
 * - `network`: sshd was not reached, so another try does no harm.
 * - `busy`: sshd has closed the connection before any prompt or refusal, as it does beyond MaxStartups.
 * - `dropped`: the connection has ended without a refusal.
 * - `refused`: another try could get the address banned.
 * - `needsLogin`: ssh has a question, and no command can ask the person.
 * - `unfit`: the host cannot run a node.
 */
export type ObstacleKind = 'network' | 'busy' | 'dropped' | 'refused' | 'needsLogin' | 'unfit';

/** The reason why a host takes no part, and the next step. */
export class Obstacle extends Error {
  constructor(
    readonly kind: ObstacleKind,
    message: string,
    readonly hint?: string,
  ) {
    // The host chooses parts of the text.
    super(toOneLine(message));
    this.name = 'Obstacle';
  }
}

const formatSsh = ({ command, destination }: Target): string => `\`${formatShellWords([...command, destination])}\``;

/** Returns a line for the person's shell that runs a command on the host. sudo needs the terminal for its prompt. */
const formatHostCommand = ({ command, destination }: Target, line: string): string =>
  formatShellWords([...command, '-t', destination, toOneLine(line)]);

/** Why a host cannot run the programs of the submitter in a mount. */
export interface MountObstacle {
  readonly reason: string;
  /** The repair. It introduces `command`, if there is one. */
  readonly remedy?: string | undefined;
  readonly command?: string | undefined;
}

/** Converts the report of a host, whose texts are not trusted, for use on the person's machine. */
export const adaptMountObstacle = (target: Target, { reason, remedy, command }: MountObstacle): MountObstacle => ({
  reason: toOneLine(reason),
  remedy: remedy && toOneLine(remedy),
  command: command && formatHostCommand(target, command),
});

const refusal = /Permission denied|Too many authentication failures|Authentication failed/;
const networkFailure = /connect to host|open failed: connect failed|timed out during banner/;
const earlyClose = /_exchange_identification|Connection (closed|reset) by/;
const drop = /timed out|not responding|Connection (closed|reset)|Broken pipe|closed by remote|kex_exchange/;

/** Explains the end of ssh. `errors`: the end of its standard error. An unknown text counts as a refusal, which is the safe way. */
export function explainExit(target: Target, errors: string, wasLoggedIn: boolean, hasAsked = false): Obstacle {
  const lines = errors.split(/[\r\n]+/).flatMap((line) => line.trim().replace(/^ssh: /, '') || []);
  const find = (pattern: RegExp): string | undefined => lines.find((line) => pattern.test(line));
  const loginHint = `check that ${formatSsh(target)} works`;
  if (wasLoggedIn) return new Obstacle('dropped', `the connection was lost${lines.at(-1) ? ` (${lines.at(-1)})` : ''}`);
  if (find(/IDENTIFICATION HAS CHANGED/))
    return new Obstacle(
      'refused',
      'its host key has changed, so it may be another machine',
      `ask its administrator; ${formatSsh(target)} prints the command that forgets the old key`,
    );
  if (find(/Host key verification failed/))
    return new Obstacle('refused', 'its host key was not accepted', `run ${formatSsh(target)}, and check the key`);
  if (find(refusal)) return new Obstacle('refused', `it has refused the login (${find(refusal)})`, loginHint);
  if (find(/Could not resolve/))
    return new Obstacle('network', `its name is unknown (${find(/Could not resolve/)})`, 'check the name');
  if (find(networkFailure)) return new Obstacle('network', `it cannot be reached (${find(networkFailure)})`, loginHint);
  const kind = find(earlyClose) && !hasAsked ? 'busy' : 'dropped';
  if (find(drop)) return new Obstacle(kind, `it has closed the connection (${find(drop)})`, loginHint);
  if (find(/ssh: (not found|command not found)/))
    return new Obstacle('unfit', 'this machine has no program ssh', "install OpenSSH's client");
  return new Obstacle('refused', `ssh has ended before it could run sh (${lines.at(-1) ?? 'no message'})`, loginHint);
}

/** For a host that has stopped replying. */
export const explainSilence = (target: Target, ms: number): Obstacle =>
  new Obstacle(
    'dropped',
    `it has not replied for ${ms / 1_000} s`,
    `check that ${formatSsh(target)} gives you a shell`,
  );

/** For a prompt without an answer. */
export const explainPrompt = (prompt: string): Obstacle =>
  new Obstacle(
    'needsLogin',
    `it needs a login, and ssh got no answer to: ${prompt.trim().split('\n').at(-1)}`,
    'repeat the command on a terminal; or log in once with ssh, and load your key with ssh-add',
  );

const folderHint = 'set DAS_SSH_FOLDER to another folder of that host';

/** A host keeps its setup line, so a command without the variable would fail in the same way. */
const setupHint = 'correct it, or remove it with DAS_SSH_SETUP= before your command';

const explainSetup = (error: string | undefined): string =>
  `the line in DAS_SSH_SETUP has failed there${error ? ` (${error})` : ''}`;

/** Explains an error of scripts/boot.sh. */
export function explainBootError(target: Target, text: string, errors: string): Obstacle {
  const [code, ...words] = text.split(' ');
  const detail = words.join(' ');
  if (code === 'damaged') return new Obstacle('dropped', 'an upload has arrived damaged');
  const lastError = errors.trim().split('\n').at(-1);
  const chmod = formatHostCommand(target, formatShellWords(['chmod', 'go-w', detail]));
  const known = new Map<string | undefined, [string, string?]>([
    ['unwritable', [`das cannot write to ${detail}`, `free 400 MB there, or ${folderHint}`]],
    ['foreign', [`${detail} belongs to another user`, folderHint]],
    [
      'shared',
      [
        `another user can rename the folders in ${detail}, and so replace the programs of das`,
        `if that folder is yours, run \`${chmod}\`; or ${folderHint}, such as /var/tmp`,
      ],
    ],
    ['system', [`it runs ${detail}, and a node needs Linux`]],
    ['setup', [explainSetup(detail.trim()), setupHint]],
    [
      'setup-sh',
      [
        `its login shell ${words[0] === 'slow' ? `took more than ${words[1]} s` : 'ran no command'}, and in sh ${explainSetup(lastError)}`,
        'write the line for sh, or let the profile there skip tmux and prompts unless `[ -t 0 ]` finds a terminal',
      ],
    ],
  ]);
  return new Obstacle('unfit', ...(known.get(code) ?? [`its node did not start (${detail})`]));
}

/** For an uploaded program that does not run. */
export const explainBrokenProgram = (title: string, detail: string): Obstacle =>
  new Obstacle(
    'unfit',
    `the uploaded ${title} does not start there (${detail})`,
    `if the folder is mounted with noexec, ${folderHint}`,
  );
