/* Selects the flags of Node.js that a worker inherits from the program that has submitted its job (ADR 6). */

/** The flags that concern only the original process. Each also stands for the longer flags that begin with it, such as `--inspect-brk`. */
const ownFlags = [
  // They choose what the process runs.
  [
    '-e',
    '-p',
    '-pe',
    '-i',
    '-c',
    '--eval',
    '--print',
    '--interactive',
    '--check',
    '--input-type',
    '--entry-url',
    '--run',
  ],
  ['--watch', '--test', '--experimental-test', '--snapshot-blob', '--build-snapshot'],
  // Only one process can listen on the port of a debugger.
  ['--inspect', '--debug-port'],
  // These files can hold private variables or further flags, and other machines lack them.
  ['--env-file', '--experimental-config-file', '--experimental-default-config-file'],
  // The permissions are chosen for the original program, and would deny a worker its own files and threads.
  ['--permission', '--experimental-permission', '--allow'],
].flat();

function isOwnFlag(argument: string): boolean {
  // Node.js reads an underscore in a name as a hyphen.
  const [name = ''] = argument.replaceAll('_', '-').split('=');
  return ownFlags.some((flag) => name === flag || name.startsWith(`${flag}-`));
}

/** Returns the flags for a worker. `flags` has the form of `process.execArgv`, so an argument without a hyphen is the value of a flag. */
export function selectWorkerFlags(flags: readonly string[]): string[] {
  let isKept = true;
  return flags.filter((argument) => {
    const unquoted = argument.replaceAll('"', '');
    if (unquoted.startsWith('-')) isKept = !isOwnFlag(unquoted);
    return isKept;
  });
}

/** Like {@link selectWorkerFlags}, for the value of NODE_OPTIONS. Spaces separate its arguments, except between double quotes. */
export const selectWorkerOptions = (options: string): string =>
  selectWorkerFlags(options.match(/(?:"(?:\\.|[^"\\])*"?|[^ "])+/gs) ?? []).join(' ');
