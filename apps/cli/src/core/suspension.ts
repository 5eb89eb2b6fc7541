import type { JobView } from '@das/contracts';

/** Says what happens to a job while Ctrl-Z suspends the command that has submitted it. */
export function formatSuspension({ id, open, workspace, functions }: JobView): string {
  // A suspended command does not renew the lease.
  if (open !== undefined)
    return `job ${id} gets its items from this command, and is cancelled within a minute; to keep it, run: fg`;
  const others = workspace === undefined ? '' : ', but other machines wait for this command';
  const hint = functions.map ? `to pause it, run: das job pause ${id}` : `to stop it, run: das cancel ${id}`;
  return `job ${id} continues${others}; ${hint}`;
}
