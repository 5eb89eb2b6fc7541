import { type Note, hasTrait, annotateOption } from '@das/contracts';

/* The sentences about hosts, which are the machines that the cluster reaches over SSH. */

/** The fields of a host that these sentences need. */
interface Host {
  readonly name: string;
  readonly state: 'off' | 'connecting' | 'preparing' | 'starting' | 'ready' | 'lost' | 'failed';
  readonly isSaved: boolean;
  readonly step?: string | undefined;
  readonly isUpload?: boolean | undefined;
  readonly isSlow?: boolean | undefined;
  readonly obstacle?: { readonly cause: string; readonly hint?: string | undefined } | undefined;
  readonly slots?: number | undefined;
  readonly mayLackMount?: boolean | undefined;
  readonly hasSandbox?: boolean | undefined;
  readonly mountObstacle?:
    | { readonly reason: string; readonly remedy?: string | undefined; readonly command?: string | undefined }
    | undefined;
  readonly warnings: readonly string[];
}

const explain = ({ obstacle }: Host): string => [obstacle?.cause, obstacle?.hint].filter(Boolean).join('; ');

/** Returns the notes of a running job about a change of a host. An outage gets one note, and so does its end. A step gets one if it lasts. */
export function listHostNotes(before: Host | undefined, host: Host): Note[] {
  const { name, state, step, isSlow, isUpload, obstacle, warnings } = host;
  const isNew = state !== before?.state;
  const changes = [
    ...(isNew && state === 'failed' ? [`${name} takes no part, because ${explain(host)}`] : []),
    ...(isNew && state === 'lost' ? [`${name}: ${obstacle?.cause}; das connects again`] : []),
    ...(state === 'ready' && before?.state === 'lost' ? [`${name} is connected again`] : []),
  ];
  const slowStep: Note = { message: `${name}: ${step}`, ...(isUpload && { annotations: [{ code: 'uploading' }] }) };
  return [
    ...changes.map((message) => ({ message })),
    ...(isSlow === true && (step !== before?.step || before?.isSlow !== true) ? [slowStep] : []),
    ...warnings.filter((one) => !before?.warnings.includes(one)).map((one) => ({ message: `${name}: ${one}` })),
  ];
}

/** The options that {@link explainMountObstacle} recommends for a script. */
export const mountlessAnnotations = [annotateOption('sandbox'), annotateOption('include', '--include PATH', ['PATH'])];

/** Returns the steps with which a host runs a job without a mount. A sandbox alone would break a program that reads or writes files. */
function describeMountlessWay({ name, hasSandbox }: Host, language: string): string {
  if (hasTrait(language, 'acceptsHostPrograms')) return `; add --host-programs to let ${name} use its own programs`;
  if (hasSandbox !== true) return '';
  const files = `. To let ${name} use its own programs, add --sandbox and --include PATH for each file or folder that your code reads. Files that it writes then do not return, so return their contents`;
  if (!hasTrait(language, 'usesPythonPackages')) return files;
  return `${files}. Each machine then uses its own Python, which needs your minor version and your packages. If ${name} lacks them, install them in a FOLDER there, and export DAS_SSH_SETUP='PATH=FOLDER/bin:$PATH'`;
}

/** Returns the one note for a host that cannot mount, or undefined if it can. The way that needs no administrator comes first. */
export function explainMountObstacle(host: Host, language: string): string | undefined {
  const { name, mountObstacle } = host;
  if (mountObstacle === undefined) return undefined;
  const { reason, remedy, command } = mountObstacle;
  const offer = describeMountlessWay(host, language);
  const repair = remedy ? `. To let it use yours, ${remedy}` : '';
  const line = command ? `:\n  ${command}` : '';
  return `${name} cannot use the programs of your machine, because ${reason}${offer}${repair}${line}`;
}

/**
 * Returns why a host was not ready for a job that has just ended, and one remedy. `readyShare` is the share of the job's time that its
 * start has taken. `language` is set if the job needs a mount.
 */
export function explainLateHost(host: Host, readyShare: number, language?: string): string | undefined {
  const { state, obstacle, mayLackMount, mountObstacle } = host;
  const mayUseOwn = hasTrait(language, 'acceptsHostPrograms');
  if (language !== undefined && mountObstacle !== undefined)
    return `it cannot use your programs; ${mayUseOwn ? 'add --host-programs' : '`das job last` shows what to do'}`;
  const next =
    mayUseOwn && mayLackMount === true
      ? 'it also seems unable to use your programs, so add --host-programs next time'
      : 'the next job need not wait for that';
  return {
    off: 'there was no connection; see das status',
    connecting: 'the job ended during the login; das status shows its outcome',
    preparing: `the job ended while das was still setting itself up there; ${next}`,
    starting: `the job ended while das was still starting there; ${next}`,
    ready: readyShare > 0.25 ? `connecting took much of the job's time; ${next}` : undefined,
    lost: 'the connection was lost; see das status',
    failed: `${obstacle?.cause}; ${obstacle?.hint ?? 'see das status'}`,
  }[state];
}

/** Returns the line of a host for `das status` and `das node add`. */
export function describeHost(host: Host): string {
  const { name, state, step, slots, isSaved, warnings } = host;
  const text = {
    off: 'not connected',
    connecting: 'logging in',
    preparing: step ?? 'checking its programs',
    starting: 'starting its node',
    ready: `${slots} ${slots === 1 ? 'slot' : 'slots'}, for ${isSaved ? 'all jobs' : 'jobs that name it with -S'}`,
    lost: `connecting again; ${explain(host)}`,
    failed: explain(host),
  };
  return `${name}: ${[text[state], ...warnings, explainMountObstacle(host, 'command')].filter(Boolean).join('; ')}`;
}
