import { formatShellWords } from '../core/format.js';
import type { Form } from '../form.js';

/* All users of a machine can read the arguments of a process, so secrets belong on its standard input. */

/** Returns a shell line that passes a secret to a command. `echo` is a part of the shell, so it starts no process. */
export const formatWithSecret = (secret: string, command: string): string =>
  `echo ${formatShellWords([secret])} | ${command}`;

/** Tells the user that a secret was an argument. A refusal would come too late to protect it. */
export function warnOfSecretArgument({ warn }: Form, what: string, command: string): void {
  const better = formatWithSecret(what.toUpperCase(), command);
  warn(`other users of this machine can read the ${what} in the list of processes; use \`${better}\``);
}
