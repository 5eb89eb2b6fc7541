import { type MaybeExtended, type Submission, type TokenScope, isSandboxed } from '@das/contracts';

/** A scope, and the feature that needs it. */
interface NeededScope {
  readonly scope: TokenScope;
  readonly what: string;
}

/** Every sandbox shows the system folders. */
const isSystemFolder = (path: string): boolean => path.startsWith('/usr/');

/** Returns the scopes that a submission needs besides `submit`. */
export function listNeededScopes(submission: Submission & MaybeExtended): NeededScope[] {
  const { network, command, read, write, venv } = submission;
  const needed: NeededScope[] = [];
  if (command?.once === true) needed.push({ scope: 'operate', what: 'a command on a node' });
  // Outside a sandbox, a job has the rights of the Unix user who has submitted it. A token cannot add to them.
  if (!isSandboxed(submission)) return needed;
  if (network === true) needed.push({ scope: 'network', what: 'a job with network access' });
  if (read ?? write) needed.push({ scope: 'folders', what: 'a job with folders of the nodes' });
  if (venv !== undefined && !isSystemFolder(venv))
    needed.push({ scope: 'folders', what: 'a virtual environment outside of /usr' });
  return needed;
}
