import type { Submission, TokenScope } from '@das/contracts';

/** A scope, and the feature that needs it. */
interface NeededScope {
  readonly scope: TokenScope;
  readonly what: string;
}

/** Every sandbox shows the system folders. */
const isSystemFolder = (path: string): boolean => path.startsWith('/usr/');

/** Returns the scopes that a submission needs besides `submit`. */
export function listNeededScopes({ network, command, read, write, venv }: Submission): NeededScope[] {
  const needed: NeededScope[] = [];
  if (network === true) needed.push({ scope: 'network', what: 'a job with network access' });
  if (command?.once === true) needed.push({ scope: 'operate', what: 'a command on a node' });
  if (read ?? write) needed.push({ scope: 'folders', what: 'a job with folders of the nodes' });
  if (venv !== undefined && !isSystemFolder(venv))
    needed.push({ scope: 'folders', what: 'a virtual environment outside of /usr' });
  return needed;
}
