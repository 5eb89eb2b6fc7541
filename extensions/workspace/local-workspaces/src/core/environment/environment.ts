/* Compares the environment of a job with that of its continuation (ADR 26). */
import type { Environment, WorkspaceManifest } from '../manifest.js';
import { combineVariables, selectJobVariables } from '../variables.js';
import { shellVariables, toFunctionName } from '../named-variables.js';
import { isNotedVariable, isSessionVariable, listPlainData } from './session-variables.js';

/** Describes the environment of a job without the values of its variables. `digest` must be salted. */
export function describeEnvironment(manifest: WorkspaceManifest, digest: (text: string) => string): Environment {
  const { umask, interpreter, place } = manifest;
  const variables = selectJobVariables(manifest);
  const digests = Object.entries(combineVariables({ submitted: variables, defaults: {} }))
    .filter(([name]) => !shellVariables.has(name))
    .map(([name, value]) => [name, value === '' ? '' : digest(`${name}=${value}`)] as const);
  const plainData = listPlainData({ variables, host: place.host.split(' ', 1)[0]! });
  return { digests: Object.fromEntries(digests), plainData, umask, interpreter, folderInode: place.folder.inode };
}

/** A job that continues earlier ones. */
export interface Continuation {
  readonly environment: Environment;
  /** The variables that its command names. */
  readonly named: ReadonlySet<string>;
  /** The variables of `--env`, also those of the resubmitted job. */
  readonly granted: readonly string[];
  /** The variables to which the person has just given a value with `--env`. */
  readonly given: readonly string[];
}

export interface Difference {
  /** Omitted unless a variable differs. */
  readonly variable?: string;
  /** Contains no value of a variable. */
  readonly text: string;
  /** `error`: no item may start. `question`: the person must accept it. */
  readonly severity: 'error' | 'question' | 'note';
}

/** Returns the differences that can change a result. */
export function compareEnvironments(before: Environment, continuation: Continuation): Difference[] {
  const old = new Map(Object.entries(before.digests));
  const now = new Map(Object.entries(continuation.environment.digests));
  const changed = [...new Set([...old.keys(), ...now.keys()])].filter((name) => old.get(name) !== now.get(name));
  const variables = changed.sort().flatMap((variable) => {
    const isLost = Boolean(old.get(variable)) && !now.get(variable);
    const isData = [before, continuation.environment].some(({ plainData }) => plainData.includes(variable));
    const severity = rateVariable(variable, { isLost, isData }, continuation);
    const text = `${nameVariable(variable)} ${describeChange(old.get(variable), now.get(variable))}`;
    return severity === undefined ? [] : { variable, text, severity };
  });
  return [...compareSettings(before, continuation.environment), ...variables];
}

/** Returns undefined if the change is ignored. */
function rateVariable(
  name: string,
  { isLost, isData }: Record<'isLost' | 'isData', boolean>,
  continuation: Continuation,
): Difference['severity'] | undefined {
  const { named, granted, given } = continuation;
  if (isLost && named.has(name)) return 'error';
  if (given.includes(name)) return undefined;
  if (granted.includes(name)) return isLost ? 'error' : 'question';
  if (name === 'PATH') return 'note';
  if (named.has(name) || isData) return 'question';
  if (isSessionVariable(name)) return undefined;
  return isNotedVariable(name) ? 'note' : 'question';
}

function nameVariable(variable: string): string {
  const name = toFunctionName(variable);
  return name === undefined ? variable : `the function ${name}`;
}

function describeChange(before: string | undefined, now: string | undefined): string {
  if (before === undefined) return 'is new';
  if (now === undefined) return 'is no longer set';
  return now === '' ? 'is now empty' : 'has changed';
}

/** The interpreter follows from `PATH`, and cron has its own umask. So both cause only a note. */
function compareSettings(before: Environment, now: Environment): Difference[] {
  const found: Difference[] = [];
  if (before.folderInode !== now.folderInode) found.push({ text: 'the folder was replaced', severity: 'question' });
  if (before.umask !== now.umask) found.push({ text: 'the umask has changed', severity: 'note' });
  if (before.interpreter && now.interpreter && before.interpreter !== now.interpreter)
    found.push({ text: `the interpreter is ${now.interpreter} instead of ${before.interpreter}`, severity: 'note' });
  return found;
}
