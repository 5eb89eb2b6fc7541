/* The sentences about hosts, which are the machines that the cluster reaches over SSH. */

/** The fields of a host that these sentences need. */
interface Host {
  readonly name: string;
  readonly state: 'off' | 'connecting' | 'preparing' | 'starting' | 'ready' | 'lost' | 'failed';
  readonly isSaved: boolean;
  readonly step?: string | undefined;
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

/** Returns the notes of a running job about a change of a host. An outage gets one note, and so does its end. */
export function listHostNotes(before: Host | undefined, host: Host): string[] {
  const { name, state, step, obstacle, warnings } = host;
  const isNew = state !== before?.state;
  return [
    ...(isNew && state === 'failed' ? [`${name} takes no part, because ${explain(host)}`] : []),
    ...(isNew && state === 'lost' ? [`${name}: ${obstacle?.cause}; das connects again`] : []),
    ...(state === 'ready' && before?.state === 'lost' ? [`${name} is connected again`] : []),
    ...(step !== undefined && step !== before?.step ? [`${name}: ${step}`] : []),
    ...warnings.filter((warning) => !before?.warnings.includes(warning)).map((warning) => `${name}: ${warning}`),
  ];
}

/** Returns the one note for a host that cannot mount, or undefined if it can. The way that needs no administrator comes first. */
export function explainMountObstacle(
  { name, hasSandbox, mountObstacle }: Host,
  isCommand: boolean,
): string | undefined {
  if (mountObstacle === undefined) return undefined;
  const { reason, remedy, command } = mountObstacle;
  const flag = isCommand ? '--host-programs' : hasSandbox && '--sandbox';
  const offer = flag ? `; add ${flag} to let ${name} use its own programs` : '';
  const repair = remedy ? `. To let it use yours, ${remedy}` : '';
  const line = command ? `:\n  ${command}` : '';
  return `${name} cannot use the programs of your machine, because ${reason}${offer}${repair}${line}`;
}

/**
 * Returns why a host was not ready for a job that has just ended. `readyShare` is the share of the job's time that its start has taken. If
 * the job needs a mount, `flag` is the one that avoids it.
 */
export function explainLateHost(host: Host, readyShare: number, flag?: string): string | undefined {
  const { state, obstacle, mayLackMount, mountObstacle } = host;
  if (flag && mountObstacle !== undefined) return undefined;
  const next =
    flag && mayLackMount === true
      ? `it also seems unable to use your programs, so add ${flag} next time`
      : 'the next job need not wait for that';
  return {
    off: 'there was no connection',
    connecting: 'the job ended during the login; das status shows its outcome',
    preparing: `the job ended while das was still setting itself up there; ${next}`,
    starting: `the job ended while das was still starting there; ${next}`,
    ready: readyShare > 0.25 ? `connecting took much of the job's time; ${next}` : undefined,
    lost: 'the connection was lost',
    failed: `${obstacle?.cause}; see das status`,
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
  return `${name}: ${[text[state], ...warnings, explainMountObstacle(host, true)].filter(Boolean).join('; ')}`;
}
