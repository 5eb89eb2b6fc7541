import type { Variables } from '@das/contracts';
import { containsSecret, isSecretName } from '@das/kernel';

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

/** These variables lead to programs of the submitter's session, or describe its cluster. */
const ofSession = /^((SSH|DBUS|SLURM|DAS)_\w*|(WAYLAND_)?DISPLAY|XDG_RUNTIME_DIR)$/;
const secretWord = /(^|_)(KEY|PASS|PAT|AUTH|DSN|WEBHOOK)(_|$)|_PWD(_|$)/i;
const localAddress = /\b(localhost|127\.0\.0\.1)\b|\[::1\]/;

/** The variables of a submitter, divided by whether they reach a copy. */
export interface DividedVariables {
  readonly sent: Variables;
  /** The names of the variables that stay, except those for which a node has its own value. */
  readonly withheld: readonly string[];
  /** The withheld names that look secret. */
  readonly secret: readonly string[];
}

/** Decides which variables reach a copy. `granted` are the names of `--env`. */
export function divideVariables(variables: Variables, granted: readonly string[]): DividedVariables {
  const sent: [string, string][] = [];
  const withheld: string[] = [];
  for (const [name, value] of Object.entries(variables)) {
    const looksSecret = isSecretName(name) || secretWord.test(name) || containsSecret(`${name}=${value}`);
    const isOfNode = ofWorker.test(name) || ofHost.test(name);
    if (granted.includes(name) || !(looksSecret || isOfNode || ofSession.test(name))) sent.push([name, value]);
    else if (!isOfNode || name.startsWith('SLURM_')) withheld.push(name);
  }
  return { sent: Object.fromEntries(sent), withheld, secret: withheld.filter((name) => !ofSession.test(name)).sort() };
}

/** Returns what ties a job to the machine of its submitter: a withheld variable that its text names, or `localhost`. */
export function findLocalName(text: string, { sent, withheld }: DividedVariables): string | undefined {
  const words = new Set(text.match(/\w+/g));
  const values = Object.entries(sent).flatMap(([name, value]) => (words.has(name) ? [value] : []));
  const isLocal = [text, ...values].some((one) => localAddress.test(one));
  return withheld.find((name) => words.has(name)) ?? (isLocal ? 'localhost' : undefined);
}
