import { type Failure, type JobView, getMode } from '@das/contracts';

/** Failures of the user's code. Only these can be caused by something that the sandbox lacks. */
const codes: ReadonlySet<string> = new Set(['ITEM_RAISED', 'SCRIPT_IMPORT', 'COMMAND_FAILED', 'COMMAND_NOT_RUN']);

/** Returns a line that names what a sandbox job may lack, if its code has failed. */
export function formatSandboxHint(job: JobView): string[] {
  const { failure } = job;
  if (failure === undefined || getMode(job) === 'workspace') return [];
  // If several items have failed, the hint of the cluster begins with their number, and may name no remedy.
  const hasRemedy = failure.hint !== undefined && job.items.failed <= 1;
  // Without a traceback, the code has returned, and its result was refused.
  const hasReturned = failure.code === 'ITEM_RAISED' && failure.traceback === undefined;
  if (hasRemedy || hasReturned || !codes.has(failure.code)) return [];
  return [
    `  hint: the job ran in a sandbox, which has only what you send: ${findRemedy(failure, job.network === true)}`,
  ];
}

function findRemedy({ code, message }: Failure, hasNetwork: boolean): string {
  if (/(?:ENOENT|EROFS|No such file or directory|Read-only file system)[^']{0,80}'\//.test(message))
    return 'add --read FOLDER or --write FOLDER for a folder of the nodes, or --include FILE for a file of yours';
  // Without the network, only a path shows that the refused socket is a Unix socket.
  if ((hasNetwork ? /EAFNOSUPPORT|Address family not supported/ : /EAFNOSUPPORT \//).test(message))
    return 'Landlock permits no Unix socket, so install bubblewrap on the nodes, or use TCP';
  // A module can be a package or a file of the user, and its package can have another name, such as Pillow for PIL.
  const module = /ModuleNotFoundError: No module named '(\w+)/.exec(message)?.[1];
  if (module === undefined || code.startsWith('COMMAND'))
    return hasNetwork
      ? 'add --include FILE for a missing file, or --env NAME for a variable'
      : 'add --include FILE for a missing file, --env NAME for a variable, or --network';
  return (
    `write the package that provides ${module} into a file requirements.txt next to the script, and add that file with --include. ` +
    'If the module is your own, add its file with --include'
  );
}
