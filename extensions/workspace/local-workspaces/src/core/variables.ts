import { type Variables, formatList, settingNames } from '@das/contracts';
import { containsToken } from '@das/kernel';
import { isBasicVariable } from './environment/basic-variables.js';
import { listMentionedVariables } from './named-variables.js';
import type { WorkspaceManifest } from './manifest.js';

/** The variables that a worker sets for each job, part or item. The submitter has them only if it is an item itself. */
const ofWorker =
  /^(DAS_(WORKER(_FOLDER)?|JOB|NODE|PART|ATTEMPT|MASKED_VARIABLES|PARAM_\w+)|PARALLEL_(SEQ|JOBSLOT)|TRACEPARENT)$/;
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

/** Returns the environment of a local item, without the variables that its worker adds. */
export function combineVariables({ submitted, defaults, otherHost }: VariableSources): Variables {
  const isKept = (name: string): boolean => !ofWorker.test(name) && (otherHost === undefined || !ofHost.test(name));
  const own = Object.entries(otherHost ?? {}).flatMap(([name, value]) =>
    value !== undefined && ofHost.test(name) ? [[name, value] as const] : [],
  );
  const kept = Object.entries(submitted).filter(([name]) => isKept(name));
  return Object.fromEntries([...Object.entries(defaults), ...kept, ...own]);
}

/** The processes of `das` pass these variables to each other. */
const internal =
  /^DAS_(ASKPASS_(FOLDER|NODE_JS|TICKET)|CALLER_(ATTRIBUTES|VARIABLES)|IGNORED_SIGNALS|LOCAL_URL|LOGIN_FILE|MULTIPROCESSING_KEY|NODE_PROGRAM)$/;
/** These variables describe a login, or lead to programs of the desktop session. */
const ofSession = [
  /^SSH_(AUTH_SOCK|AGENT_(PID|LAUNCHER)|ASKPASS(_REQUIRE)?|CLIENT|CONNECTION|ORIGINAL_COMMAND|TTY|TUNNEL|USER_AUTH)$/,
  /^DBUS_((SESSION|SYSTEM)_BUS_(ADDRESS|PID|WINDOWID)|STARTER_(ADDRESS|BUS_TYPE))$/,
  /^((WAYLAND_)?DISPLAY|XDG_RUNTIME_DIR)$/,
];

/** The Python client gets these patterns through `generate-docs.mjs`. */
export const localPatterns = { ofDas: [internal, ofWorker], ofSession } as const;

/** Returns whether `das` defines a variable. Any other name belongs to the user, also with the prefix `DAS_`. */
export const isDasVariable = (name: string): boolean =>
  settingNames.includes(name) || localPatterns.ofDas.some((pattern) => pattern.test(name));

/** Returns whether a variable belongs to `das` or to one login session, so that it is useless elsewhere. */
export const isLocalVariable = (name: string): boolean =>
  isDasVariable(name) || ofSession.some((pattern) => pattern.test(name));

/**
 * Returns the variables of the submitter that the workers of a job get. The manifest keeps the others, because they can name places with
 * credentials, as `KUBECONFIG` does. The variables of `das` let a local item reach its cluster, and never leave this machine.
 */
export function selectJobVariables({ variables, grants }: Pick<WorkspaceManifest, 'variables' | 'grants'>): Variables {
  const isNamed = (name: string): boolean =>
    grants.variables.includes(name) || isBasicVariable(name) || isDasVariable(name);
  const isKept = (name: string): boolean =>
    grants.omitted?.includes(name) !== true && (grants.hasOnlyNamedVariables !== true || isNamed(name));
  return Object.fromEntries(Object.entries(variables).filter(([name]) => isKept(name)));
}

/**
 * Returns the variables that reach a remote worker. `granted` are the names of `--env`. A token stays, because a node could run any command on
 * the submitter's machine with it. `withheld` names the variables that stay only for this reason.
 */
export function selectRemoteVariables(
  all: Variables,
  granted: readonly string[],
  tokens: readonly string[],
): { readonly variables: Variables; readonly withheld: readonly string[] } {
  const wanted = Object.entries(all).filter(([name]) => granted.includes(name) || !isLocalVariable(name));
  const withheld = wanted.filter(([, value]) => containsToken(value, tokens)).map(([name]) => name);
  return { variables: Object.fromEntries(wanted.filter(([name]) => !withheld.includes(name))), withheld };
}

/** Returns why a job must stay on the submitter's machine, or undefined if it may leave. The text completes "an item …". */
export function explainPrivateVariables({
  grants: { kept = [] },
}: Pick<WorkspaceManifest, 'grants'>): string | undefined {
  if (kept.length === 0) return undefined;
  const remedy = 'only with --env NAME, or with DAS_SEND_VARIABLES=all';
  return `has the variables ${formatList(kept, 3).slice(0, 100)}, which other machines get ${remedy}`;
}

/** Returns why a command cannot run with only the `sent` variables, or undefined if it can. The text completes "an item …". */
export function explainWithheld(
  job: Pick<WorkspaceManifest, 'code' | 'shellText' | 'variables'>,
  sent: Variables,
  tokens: readonly string[],
): string | undefined {
  const name = listMentionedVariables(job).find((one) => !Object.hasOwn(sent, one) && !ofWorker.test(one));
  if (name === undefined) return undefined;
  if (containsToken(job.variables[name]!, tokens))
    return `uses $${name}, and a token of the cluster never leaves your machine`;
  // `--env` refuses the names of `das`.
  const way = isDasVariable(name) ? 'if you export it under another name' : `with --env ${name}`;
  return `uses $${name}, which other machines get only ${way}`;
}
