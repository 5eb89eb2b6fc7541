import type { Variables } from '@das/contracts';
import { containsToken } from '@das/kernel';

/** The variables that a worker sets for each job, part or item. The submitter has them only if it is an item itself. */
const ofWorker = /^(DAS_(WORKER\w*|JOB|NODE|PART|ATTEMPT|(PARAM|VALUE)_\w+)|PARALLEL_(SEQ|JOBSLOT)|TRACEPARENT)$/;
/** These variables describe the host, so another host has its own. */
const ofHost = /^(SLURM_\w+|TMPDIR|CUDA_VISIBLE_DEVICES)$/;

export interface VariableSources {
  /** The variables of the submitter. */
  readonly submitted: Variables;
  /** Values for the names that the submitter has not set. */
  readonly defaults: Variables;
  /** The variables of the node, if it runs on another host than the submitter. */
  readonly otherHost?: Readonly<Record<string, string | undefined>> | undefined;
}

/** Returns the environment of an item in place, without the variables that its worker adds. */
export function combineVariables({ submitted, defaults, otherHost }: VariableSources): Variables {
  const isKept = (name: string): boolean => !ofWorker.test(name) && (otherHost === undefined || !ofHost.test(name));
  const own = Object.entries(otherHost ?? {}).flatMap(([name, value]) =>
    value !== undefined && ofHost.test(name) ? [[name, value] as const] : [],
  );
  return {
    ...defaults,
    ...Object.fromEntries([...Object.entries(submitted).filter(([name]) => isKept(name)), ...own]),
  };
}

/** These variables belong to `das`, or lead to programs of the desktop session. */
const ofSession = /^((SSH|DBUS|DAS)_\w*|(WAYLAND_)?DISPLAY|XDG_RUNTIME_DIR)$/;

/**
 * Returns the variables that reach a copy. `granted` are the names of `--env`. Secrets travel too, because a program that reads a missing
 * variable continues with a wrong value (ADR 104). A token stays, because a node could run any command on the submitter's machine with it.
 * `withheld` names the variables that stay only for this reason.
 */
export function selectCopyVariables(
  all: Variables,
  granted: readonly string[],
  tokens: readonly string[],
): { readonly variables: Variables; readonly withheld: readonly string[] } {
  const wanted = Object.entries(all).filter(([name]) => granted.includes(name) || !ofSession.test(name));
  const withheld = wanted.filter(([, value]) => containsToken(value, tokens)).map(([name]) => name);
  return { variables: Object.fromEntries(wanted.filter(([name]) => !withheld.includes(name))), withheld };
}
