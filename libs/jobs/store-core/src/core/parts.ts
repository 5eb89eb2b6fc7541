import {
  type AttemptTiming,
  type EndedAttempt,
  type Failure,
  type JobState,
  type ListedPart,
  type NewPart,
  type OpenInput,
  type OpenPart,
  type PartKind,
  type PartState,
  type RepeatCause,
  formatPartId,
  mayOverlap,
  benignEndReasons,
  type JobSpec,
  getOpenInput,
  getKeyHash,
} from '@das/contracts';
import type { NodeId, PartId } from '@das/kernel';

/** One run of a part on a node. Times come from the clock of the store, in milliseconds. */
export interface StoredAttempt {
  readonly attempt: number;
  readonly node: NodeId;
  readonly term: number;
  readonly state: 'live' | 'committed' | 'ended';
  readonly reason?: string | undefined;
  readonly startedAt: number;
  readonly endedAt?: number | undefined;
  /** Slot of an attempt that ended without a commit. Undefined if it did not run, or if its node did not report it. */
  readonly slot?: number | undefined;
  /** Reason why the leader ended the attempt. Omitted if the node itself returned the attempt. */
  readonly end?: EndedAttempt['end'];
  /** Set if the commit of this attempt divided its part. */
  readonly division?: Division | undefined;
}

/** The `reason` of an attempt that was live when another attempt of its part committed. */
export const outrunReason = benignEndReasons.outrun;

/** The result of an attempt whose commit divided its part. */
export interface Division {
  /** Number of items that are done or have failed. */
  readonly items: number;
  /** `again`: failed items run again. `failed`: an item failed permanently. `done`: no item failed, but some had not begun. */
  readonly outcome: 'done' | 'again' | 'failed';
}

/**
 * A stored part. The state `replaced` means that a commit divided the part into smaller parts. A replaced part is kept to recognize a
 * repeated commit, and to show its attempts in timelines.
 */
export interface StoredPart {
  readonly part: PartId;
  readonly kind: PartKind;
  readonly from: number;
  readonly to: number;
  readonly tries: number;
  readonly avoid?: NodeId | undefined;
  /** End of the pause before a retry (clock of the store, ms). Only open parts keep this field and the next ones. */
  readonly notBefore?: number | undefined;
  /** Number of the `tries` that have paused a quota, and so have used no retry. */
  readonly pauses?: number | undefined;
  readonly needsMemory?: boolean | undefined;
  /** A worker that the item shared with other jobs has died. */
  readonly runsAlone?: boolean | undefined;
  readonly returns?: number | undefined;
  readonly hadSpeculativeAttempt?: boolean | undefined;
  readonly repeat?: RepeatCause | undefined;
  /** Set if the part has a checkpoint. The items before this one do not run again. */
  readonly checkpointEnd?: number | undefined;
  readonly pin?: OpenPart['pin'];
  readonly remoteUse?: OpenPart['remoteUse'];
  readonly state: PartState | 'replaced';
  readonly attempts: readonly StoredAttempt[];
  readonly busyMs?: number | undefined;
  /**
   * Slot and durations of the committed attempt. If the commit divided the part, the smaller parts list the same attempt, but do not have
   * this field. So a timeline counts the attempt only once.
   */
  readonly timing?: AttemptTiming | undefined;
  readonly failure?: Failure | undefined;
  /** For a replaced part of a job with a trace: the first failures of its commit, including the ones that are retried. */
  readonly failures?: readonly Failure[] | undefined;
  /** True if the part failed as a whole, not only some of its items. The job cannot continue. */
  readonly fatal?: boolean | undefined;
}

/** The time limits of an open job, and the hash of the key that a client needs to add items. The store keeps these names. */
export type OpenFacts = OpenInput & { readonly workspace?: string | undefined };

export const hasKey = (facts: OpenFacts, keyHash: string | undefined): boolean => facts.workspace === keyHash;

/** Returns undefined unless the job was submitted as an open job. */
export function getOpenFacts(spec: JobSpec): OpenFacts | undefined {
  const open = getOpenInput(spec);
  return open && { ...open, workspace: getKeyHash(spec) };
}

/** The properties of a job on which the decisions in this folder depend. */
export interface JobFacts {
  readonly state: JobState;
  readonly generation: number;
  readonly sealed: boolean;
  /** Set if the job was submitted as an open job. */
  readonly openInput?: OpenFacts | null | undefined;
  readonly items: number;
  readonly cut: number;
  readonly retries: number;
  readonly retryDelayMs?: number | null | undefined;
  /** The start time of a delayed job. */
  readonly startAt?: number | null | undefined;
  /** True if the script defines `reduce`. `map` then produces keys and values, so a failed item gets no error line in the output. */
  readonly reduces: boolean;
}

/**
 * Maximum number of attempts that a part keeps. The oldest ended attempts are deleted, so that a part whose nodes are often lost does not
 * grow without limit.
 */
const attemptsKeptMax = 32;

export const isPartOpen = (part: Pick<StoredPart, 'state'>): boolean =>
  part.state === 'pending' || part.state === 'assigned';

/**
 * Returns whether an attempt may store and commit output. Its part must be open, and the attempt must be live. An attempt whose node was
 * considered lost may do so too, because its work is still valid if the node returns.
 */
export const mayCommit = (part: StoredPart, number: number): boolean =>
  isPartOpen(part) &&
  part.attempts.some(
    ({ attempt, state, end }) =>
      attempt === number && (state === 'live' || (end === 'nodeLost' && mayOverlap(part.kind))),
  );

export const getLastAttempt = (part: StoredPart): number =>
  part.attempts.reduce((highest, { attempt }) => Math.max(highest, attempt), 0);

/** Creates a pending part without attempts. */
export function createPart(kind: PartKind, from: number, to: number, tries: number, avoid?: NodeId): StoredPart {
  return { part: formatPartId(kind, from, to, tries), kind, from, to, tries, avoid, state: 'pending', attempts: [] };
}

export const toStoredPart = (part: NewPart): StoredPart => createPart(part.kind, part.from, part.to, part.tries);

/** Returns the part with these attempts. It is `assigned` if one of them is live, otherwise `pending`. */
export function withAttempts(part: StoredPart, attempts: readonly StoredAttempt[]): StoredPart {
  const live = attempts.some(({ state }) => state === 'live');
  const surplus = Math.max(0, attempts.length - attemptsKeptMax);
  let dropped = 0;
  const kept = attempts.filter((a) => a.state !== 'ended' || dropped++ >= surplus);
  return { ...part, attempts: kept, state: live ? 'assigned' : 'pending' };
}

/** Converts an open part to the form that the leader loads. `now` is the time of the store. A part that cannot have a pause needs none. */
export function toOpenPart(part: StoredPart, now = Number.POSITIVE_INFINITY): OpenPart {
  const live = part.attempts.filter(({ state }) => state === 'live').map(({ attempt, node }) => ({ attempt, node }));
  const {
    kind,
    from,
    to,
    tries,
    avoid,
    notBefore = 0,
    pauses = 0,
    needsMemory,
    runsAlone,
    returns = 0,
    hadSpeculativeAttempt,
    repeat,
    pin,
    remoteUse,
  } = part;
  const last = part.attempts.at(-1);
  const state = live.length > 0 ? ('assigned' as const) : ('pending' as const);
  const cooldownMs = Math.ceil(notBefore - now);
  const rest = {
    ...(cooldownMs > 0 && { cooldownMs }),
    ...(pauses > 0 && { pauses }),
    ...(needsMemory === true && { needsMemory }),
    ...(runsAlone === true && { runsAlone }),
    ...(returns > 0 && { returns }),
    ...(hadSpeculativeAttempt === true && { hadSpeculativeAttempt }),
    ...(repeat && { repeat }),
    ...(pin && { pin }),
    ...(remoteUse && { remoteUse }),
    ...(last?.end === 'nodeLost' && mayOverlap(kind) && { lostOn: last.node }),
  };
  return { part: part.part, kind, from, to, tries, avoid, state, lastAttempt: getLastAttempt(part), live, ...rest };
}

/** When a job ends, its open parts are cancelled. */
export interface JobEnd {
  readonly finishedAt?: number | null | undefined;
}

/** Returns the attempts of a part. Attempts that were live when the job ended are still stored as live, but returned as ended. */
export function listAttempts(part: StoredPart, { finishedAt }: JobEnd): readonly StoredAttempt[] {
  if (isPartOpen(part)) return part.attempts;
  return part.attempts.map((a) => {
    if (a.state !== 'live') return a;
    return { ...a, state: 'ended', reason: benignEndReasons.jobEnded, endedAt: Math.max(a.startedAt, finishedAt ?? 0) };
  });
}

/** Converts a part for the API. */
export function toPartView(part: StoredPart, job: JobEnd): ListedPart {
  const { kind, from, to, tries, state, busyMs, failure, failures = [], timing } = part;
  const attempts = listAttempts(part, job).map(({ division: _, end: __, ...a }) =>
    a.state === 'committed' ? { ...a, ...timing } : a,
  );
  const view = { part: part.part, kind, from, to, tries, busyMs, failure, attempts };
  return state === 'replaced' ? { ...view, state: 'committed', failures } : { ...view, state };
}
