import type { TransferOptions } from '@das/local-workspaces';
import type { Complete } from './complete.js';
import { type TransferFlags, planTransfer } from './transfer.js';

/** How the items run: in the workspace or in a sandbox, and with which files of this machine. */
export interface ModePlan {
  /** `--sandbox` and `--no-sandbox`. Without them, the policy of the cluster decides. */
  readonly sandbox?: boolean | undefined;
  /** `das exec --each`. */
  readonly each?: boolean | undefined;
  /** A workspace job then needs another process as its client. */
  readonly detach?: boolean | undefined;
  /** A continuation accepts changed variables. */
  readonly yes?: boolean | undefined;
  /** A resubmission also runs the interrupted items whose files have changed. */
  readonly inDoubt?: boolean | undefined;
  readonly include?: readonly string[] | undefined;
  readonly read?: readonly string[] | undefined;
  readonly write?: readonly string[] | undefined;
  readonly transfer?: TransferOptions | undefined;
}

export type ModeFlags = Omit<ModePlan, 'transfer'> & TransferFlags;

export function planMode(flags: ModeFlags): Complete<ModePlan> {
  const { sandbox, each, detach, yes, inDoubt, include, read, write } = flags;
  return { sandbox, each, detach, yes, inDoubt, include, read, write, transfer: planTransfer(flags) };
}
