/* Adapts a login to the configuration of the person. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import type { Env } from '@das/platform/basics';
import type { Target } from '../core/targets.js';

/** `Match exec` in ~/.ssh/config can run any program (ms). */
const readMs = 5_000;

interface Place {
  readonly env: Env;
  readonly cwd: string;
}

/** `controlPath` is the socket on which the connection will accept further sessions. */
type TunedTarget = Target & { readonly controlPath: string | undefined };

/**
 * Returns the target with the fastest permitted cipher, with the messages that explain a failure, and with a master. A running master of the person comes first, because it needs no
 * login. Otherwise the login becomes a master at `ownPath`, if that is given. Never rejects: the login reports a fault of ssh.
 */
export async function tuneLogin(target: Target, place: Place, ownPath: string | undefined): Promise<TunedTarget> {
  const [program = '', ...own] = omitQuietFlags(target.command);
  const settings = (await askSsh({ ...target, command: [program, ...own] }, place, '-G')) ?? '';
  const configured = /^controlpath (.+)$/m.exec(settings)?.[1];
  const isRunning = configured !== undefined && (await askSsh(target, place, '-O', 'check')) !== undefined;
  // Unknown settings could have a master too.
  const master = isRunning || ownPath === undefined || settings === '' ? [] : ['-S', ownPath];
  // The first value of an option wins, and the last value of a flag.
  const first = ['-o', `ControlMaster=${master.length > 0 ? 'yes' : 'no'}`, ...chooseLogLevel(settings)];
  const command = [program, ...first, ...own, ...master, ...preferFastCipher(settings)];
  return { ...target, command, controlPath: isRunning ? configured : master[1] };
}

/** Returns whether the error output says that ssh cannot be a master here, for example on a file system without hard links. */
export const isMasterFault = (errors: string): boolean =>
  /unix_listener|mux listener|muxserver_listen|getsockname failed/.test(errors);

/** Returns the output, or undefined after a failure. */
async function askSsh({ command, destination }: Target, place: Place, ...flags: string[]): Promise<string | undefined> {
  const [program = '', ...own] = command;
  const running = promisify(execFile)(program, [...own, ...flags, '--', destination], { ...place, timeout: readMs });
  return (await running.catch(() => undefined))?.stdout;
}

/** `-q` silences the messages of ssh, and `-y` sends them to syslog. Both override the options, also in a group such as `-Cq`. */
const omitQuietFlags = (command: readonly string[]): string[] =>
  command
    .map((word) => word.replace(/^-[46AaCfgKkMNnqsTtvXxYy]+/, (flags) => flags.replaceAll(/[qy]/g, '')))
    .filter((word) => word !== '-');

/**
 * Only the messages of ssh distinguish a lost connection from a refusal. The ssh for a jump host keeps a silent level, and its refusal
 * would then look like a lost connection. So such a login stays silent, and each failure counts as a refusal.
 */
function chooseLogLevel(settings: string): string[] {
  const hasSilentProxy = /^proxy(?:jump|command) /m.test(settings) && /^loglevel (?:QUIET|SILENT)$/m.test(settings);
  return hasSilentProxy ? [] : ['-o', 'LogLevel=INFO'];
}

/** With the AES instructions of a processor, AES-GCM is several times faster than ChaCha20, the default of OpenSSH. */
function preferFastCipher(settings: string): string[] {
  const permitted = /^ciphers (\S+)$/m.exec(settings)?.[1]?.split(',') ?? [];
  const fast = permitted.filter((cipher) => cipher.includes('-gcm@'));
  return fast.length === 0 ? [] : ['-o', `Ciphers=${[...new Set([...fast, ...permitted])].join()}`];
}
