/* The sentences about hosts, which are the machines that the cluster reaches over SSH. */
import { formatDuration } from '@das/kernel';

/** The fields of a host that these sentences need. */
interface Host {
  readonly name: string;
  readonly state: 'off' | 'connecting' | 'preparing' | 'starting' | 'ready' | 'lost' | 'failed';
  readonly isSaved: boolean;
  readonly step?: string | undefined;
  readonly obstacle?: { readonly cause: string; readonly hint?: string | undefined } | undefined;
  readonly slots?: number | undefined;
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

/** The part of a host in an ended job. */
interface Idleness {
  /** Time from the start of the command until the host was ready (ms). Undefined if it was ready from the start. */
  readonly readyAfterMs?: number | undefined;
  /** Whether the view of the job lists the node. */
  readonly hasTried: boolean;
}

function explainReadyHost({ readyAfterMs, hasTried }: Idleness): string {
  if (hasTried) return 'its items have run here instead; `das job last` has the details';
  const late = `it was ready only after ${formatDuration(readyAfterMs ?? 0)}, when too little work was left; it stays ready`;
  return readyAfterMs === undefined ? 'the job had too little work for a second machine' : late;
}

/** Returns the note about a named host that has run no item of an ended job. A host that has failed already has one. */
export function explainIdleHost({ name, state, warnings }: Host, idleness: Idleness): string | undefined {
  if (state === 'failed' || state === 'off') return undefined;
  // A warning has already explained why the host runs only some jobs.
  if (state === 'ready' && warnings.length > 0) return `${name} ran no item`;
  const reason = {
    connecting: 'the job ended before the login; `das status` shows the outcome',
    preparing: 'the job ended before its node had its programs; the next job can use it',
    starting: 'the job ended before its node was ready; the next job can use it',
    lost: 'its connection was lost',
    ready: explainReadyHost(idleness),
  };
  return `${name} ran no item, because ${reason[state]}`;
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
  return `${name}: ${[text[state], ...warnings].join('; ')}`;
}
