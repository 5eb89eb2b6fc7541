import { createHash } from 'node:crypto';
import { exitCodes } from '../../errors.js';

/** The facts that a unit contains. None of them is secret: the token and the settings stay in the home. */
export interface Unit {
  readonly command: 'up' | 'join';
  readonly home: string;
  /** Absolute paths of Node.js and of the script of `das`. */
  readonly node: string;
  readonly program: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** A unit of the system names its user. A unit of a user names its host, because machines often share the folder of a user. */
  readonly scope: { readonly user: string } | { readonly host: string };
}

/** Pause before systemd starts a failed service again (s). */
export const restartSeconds = 5;

/** Quotes a word as systemd.syntax(7) requires. `%` would begin a specifier. */
const quote = (word: string): string => {
  const escaped = word.replace(/["\\]/g, '\\$&').replaceAll('%', '%%').replaceAll('\n', '\\n').replaceAll('\r', '\\r');
  return `"${escaped}"`;
};

/** systemd expands variables in the arguments of a command, but not in its program. */
const quoteArgument = (word: string): string => quote(word).replace(/\$/g, '$$$$');

const formatHomeFlag = (home: string): string => ` --home ${quoteArgument(home)} `;

const formatHeader = (body: string): string =>
  `# Written by \`das service install\`. Add your changes with \`systemctl edit\`. Checksum: ${createHash('sha256').update(body).digest('hex').slice(0, 16)}\n`;

/** Returns the text of a unit file. Its first line has a checksum of the other lines. */
export function formatUnit({ command, home, node, program, env, scope }: Unit): string {
  const isSystem = 'user' in scope;
  const variables = Object.entries(env).flatMap(([name, value]) =>
    value ? `Environment=${quote(`${name}=${value}`)}` : [],
  );
  const lines = [
    '[Unit]',
    `Description=DAS Node (das ${command})`,
    ...(isSystem
      ? ['Wants=network-online.target', 'After=network-online.target', `RequiresMountsFor=${quote(home)}`]
      : [`ConditionHost=${scope.host}`]),
    '# The network or the first machine can be away for a long time, so systemd must never give up.',
    'StartLimitIntervalSec=0',
    '',
    '[Service]',
    'Type=exec',
    ...(isSystem ? [`User=${scope.user}`] : []),
    `ExecStart=${quote(node)} -- ${quoteArgument(program)}${formatHomeFlag(home)}${command} --supervised`,
    ...variables,
    '# Standard output can contain the token.',
    'StandardOutput=null',
    'StandardError=journal',
    'SyslogIdentifier=das',
    'Restart=on-failure',
    '# A node that was removed needs a new invitation.',
    `RestartPreventExitStatus=${exitCodes.refused}`,
    `RestartSec=${restartSeconds}`,
    '# The exit code after a stop during the start.',
    `SuccessExitStatus=${exitCodes.cancelled}`,
    '# Only das gets SIGTERM. It stops the nodes first, then NATS, and then Postgres.',
    'KillMode=mixed',
    '# Hosts and then nodes each get 5 minutes for their running items.',
    'TimeoutStopSec=12min',
    '# The nodes limit the memory and the processes of jobs with their own control groups.',
    'Delegate=yes',
    'OOMPolicy=continue',
    'TasksMax=infinity',
    '',
    '[Install]',
    `WantedBy=${isSystem ? 'multi-user' : 'default'}.target`,
  ];
  const body = `${lines.join('\n')}\n`;
  return formatHeader(body) + body;
}

/** Returns whether {@link formatUnit} has written this text, and nobody has changed it since. */
export const isUnchanged = (text: string): boolean => text.startsWith(formatHeader(text.slice(text.indexOf('\n') + 1)));

/** Returns whether the text of a unit runs this home. */
export const runsHome = (text: string, home: string): boolean => text.includes(formatHomeFlag(home));
