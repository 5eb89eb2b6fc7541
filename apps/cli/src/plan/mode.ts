import type { Complete } from './complete.js';

/** How the items run: in the workspace or in a sandbox, and with which files of this machine. The flags need no parsing. */
export interface ModePlan {
  /** `--sandbox` and `--no-sandbox`. Without them, the policy of the cluster decides. */
  readonly sandbox?: boolean | undefined;
  /** `das exec --each`. */
  readonly each?: boolean | undefined;
  /** A workspace job then needs another process as its client. */
  readonly detach?: boolean | undefined;
  /** A continuation accepts changed variables. */
  readonly yes?: boolean | undefined;
  readonly include?: readonly string[] | undefined;
  readonly read?: readonly string[] | undefined;
  readonly write?: readonly string[] | undefined;
}

export function planMode({ sandbox, each, detach, yes, include, read, write }: ModePlan): Complete<ModePlan> {
  return { sandbox, each, detach, yes, include, read, write };
}
