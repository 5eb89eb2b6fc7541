/* The syntax of `--sshlogin` in GNU parallel: `[SLOTS/][ssh OPTION…] [USER@]HOST[:PORT]`, and `:` for the own machine. */
import { limits } from '@das/contracts';
import { UsageError } from '@das/kernel';

/** A machine to log in to. */
export interface Target {
  /** The text without the slots. It identifies the host. */
  readonly login: string;
  /** The program `ssh` and its options. */
  readonly command: readonly string[];
  /** `[USER@]HOST`. It never begins with a hyphen, and has no character that a shell interprets. */
  readonly destination: string;
  readonly slots?: number | undefined;
}

/** The machines that a command names. `ownSlots` comes from `N/:`. */
export interface Targets {
  readonly targets: readonly Target[];
  readonly ownSlots?: number | undefined;
  /** An entry is `:` or `N/:`. */
  readonly listsOwn?: true | undefined;
}

/** The placement of a job has the same limit. */
export const targetsMax = 64;
const nameLengthMax = 48;

const place = /^(\w[\w.+@-]*@)?(?:\[([\w:.%]+)\]|(\w[\w.-]*))(?::(\d{1,5}))?$/;
const bareIpv6 = /^((?:\w[\w.+@-]*@)?)([\da-f]*:[\da-f]*:[\w:.%]*)$/i;
const expected = '[SLOTS/][USER@]HOST[:PORT], such as lab1 or 8/bob@lab2; or 0/: for this machine';

/** Splits the value of `-S`. As in GNU parallel, `,,` and `\,` stand for a comma. */
export const splitLogins = (text: string): string[] =>
  text
    .replaceAll(/,,|\\,/g, '\0')
    .split(/[,\n]/)
    .map((entry) => entry.replaceAll('\0', ',').trim())
    .filter((entry) => entry !== '');

/** An entry whose options neither run a program nor write a file. {@link parseLogin} checks its last word. */
const plainEntry = /^(\d+\/ ?)?(ssh( -[46Cq]| -[plJ] ?\w[\w.@:-]*| -i ?[\w~./][\w./-]*)* )?\S+$/;

/** Returns the entries in the text of `--sshloginfile`, which can come from a stranger. @throws UsageError. */
export function splitLoginFile(text: string): string[] {
  const entries = splitLogins(text.replaceAll(/(^|\s)#.*/g, '$1'));
  const words = entries.map((entry) => entry.split(/\s+/)).find((all) => !plainEntry.test(all.join(' ')));
  if (words === undefined) return entries;
  throw new UsageError(`a file of hosts cannot choose the command ${JSON.stringify(words.slice(0, -1).join(' '))}`, {
    field: '--sshloginfile',
    expected: 'a host in each line, alone or after ssh with the options -p, -l, -i, -J, -4, -6, -C and -q',
    hint: 'if you trust this command, give it with -S, or write its options into ~/.ssh/config',
  });
}

/** Parses entries. A later entry replaces an earlier one for the same host. @throws UsageError, which names `field`. */
export function parseTargets(entries: readonly string[], field: string): Targets {
  const byLogin = new Map<string, Target>();
  let own: Omit<Targets, 'targets'> = {};
  for (const entry of entries) {
    const [prefix = '', digits] = /^(\d+)\/\s*/.exec(entry) ?? [];
    const login = entry.slice(prefix.length);
    const slots = digits === undefined ? undefined : Number(digits);
    if (slots !== undefined && (slots > limits.slotsMax || (slots === 0 && login !== ':')))
      throw new UsageError(`${login} cannot have ${digits} slots`, { field, expected: `1 to ${limits.slotsMax}` });
    if (login === ':') own = { ownSlots: slots, listsOwn: true };
    else byLogin.set(login, { ...parseLogin(login, field), slots });
  }
  if (byLogin.size <= targetsMax) return { targets: [...byLogin.values()], ...own };
  throw new UsageError(`${byLogin.size} hosts are too many for SSH`, {
    field,
    expected: `at most ${targetsMax}`,
    hint: 'add more machines with `das join`',
  });
}

/** @throws UsageError. */
export function parseLogin(login: string, field: string): Target {
  const words = login.split(/\s+/);
  const last = words.pop()!.replace(bareIpv6, '$1[$2]');
  const [isValid, user = '', address, host, port] = place.exec(last) ?? [];
  // The message omits the text, because it contains a password.
  if (/^[^:@]*:[^@]*@/.test(last))
    throw new UsageError('a host is given with a password', { field, hint: 'omit it; das asks for the password' });
  if (login.startsWith('@'))
    throw new UsageError('das does not have the host groups of GNU parallel', { field, hint: 'name the hosts' });
  if (!isValid) throw new UsageError(`${JSON.stringify(login)} is not a host`, { field, expected });
  if (words.length > 0 && (!/(^|\/)ssh$/.test(words[0]!) || /["'\\$`]/.test(login)))
    throw new UsageError(`${JSON.stringify(login)} needs a shell, or another program than ssh`, {
      field,
      hint: 'separate hosts by commas; write other ways to connect into ~/.ssh/config, for example as a ProxyCommand',
    });
  const command = [...(words.length > 0 ? words : ['ssh']), ...(port === undefined ? [] : ['-p', port])];
  return { login, command, destination: user + (address ?? host!) };
}

/** Returns the name of a new node: the name of its host. If that is taken, the user precedes it, and then a number follows. */
export function chooseName({ destination }: Target, isTaken: (name: string) => boolean): string {
  const toName = (text: string): string => text.replaceAll(/[^\w-]/g, '-').slice(0, nameLengthMax);
  const host = toName(destination.slice(destination.lastIndexOf('@') + 1));
  const stem = isTaken(host) && /^[a-z\d]/i.test(destination) ? toName(destination) : host;
  let name = stem;
  for (let number = 2; isTaken(name); number += 1) name = `${stem}-${number}`;
  return name;
}
