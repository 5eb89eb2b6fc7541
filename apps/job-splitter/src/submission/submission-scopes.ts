import { type TokenScope, getMode } from '@das/contracts';
import type { ModalSubmission } from './workspace/job-modes.js';

/** A scope, and the feature that needs it. */
interface NeededScope {
  readonly scope: TokenScope;
  readonly what: string;
}

/** Every sandbox shows the system folders. */
const isSystemFolder = (path: string): boolean => path.startsWith('/usr/');

/** Returns the scopes that a submission needs besides `submit`. */
export function listNeededScopes(submission: ModalSubmission): NeededScope[] {
  const { network, command, read, write, venv } = submission;
  const needed: NeededScope[] = [];
  if (command?.once === true) needed.push({ scope: 'operate', what: 'a command on a node' });
  // A workspace job has the rights of the Unix user who has written its manifest. A token cannot add to them.
  if (getMode(submission) === 'workspace') return needed;
  if (network === true) needed.push({ scope: 'network', what: 'a job with network access' });
  if (read ?? write) needed.push({ scope: 'folders', what: 'a job with folders of the nodes' });
  if (venv !== undefined && !isSystemFolder(venv))
    needed.push({ scope: 'folders', what: 'a virtual environment outside of /usr' });
  return needed;
}
