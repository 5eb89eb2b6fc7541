import type { Variables } from '@das/contracts';

/** The variables that a worker sets for each job, part or item. The submitter has them only if it is an item itself. */
const ofWorker = /^(DAS_(WORKER\w*|JOB|NODE|PART|ATTEMPT|(PARAM|VALUE)_\w+)|TRACEPARENT)$/;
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
