import type { Failure, StoredFit } from '@das/contracts';

/*
 * May this node run this job? The leader learns the answer by trying. Diagram: docs/internals/node-fit.md.
 * A sandboxed job has only the states `untried`, `paused` and `refusing`. The others, and the events that lead to them, are for a `JobExtension`.
 */

/** The node takes parts. */
type Usable = Exclude<StoredFit, { kind: 'left' }>;

/** The node gets no part until a time, and then one at a time. If such a probe runs, the node is again what it was `before`. */
export interface Held {
  /** A job waits for a paused node without a limit. It fails if all nodes are refusing. */
  readonly kind: 'paused' | 'refusing';
  readonly cause: 'files' | 'storage' | 'client' | 'question' | 'returns' | 'refusal';
  readonly reason: Failure;
  readonly until: number;
  readonly before: Usable;
  /** The key of the latest probe, which has possibly ended. */
  readonly probe?: string | undefined;
  /** Number of parts that the node has returned in a row without a result. */
  readonly returns: number;
}

export type Fit = StoredFit | Held | { readonly kind: 'unable'; readonly reason: Failure };

export type FitEvent =
  /** The leader hears a node for the first time, after its loss, or after its restart. */
  | { readonly kind: 'arrived'; readonly epoch: string }
  | { readonly kind: 'assigned'; readonly attempt: string }
  | { readonly kind: 'ran'; readonly attempt: string }
  | { readonly kind: 'neededRemote' | 'committedRemotely'; readonly epoch: string }
  /** The node has returned a part, and cannot run any part of the job at the moment. */
  | { readonly kind: 'blocked'; readonly cause: Exclude<Held['cause'], 'returns'>; readonly reason: Failure }
  /** The node has returned a part without a result, for example because its disk is full. */
  | { readonly kind: 'returned'; readonly attempt: string; readonly reason: Failure }
  /** `struckOut`: three parts of the node in a row have fallen back. */
  | { readonly kind: 'lackedEnvironment' | 'struckOut'; readonly reason: Failure };

type EventOf<Kind> = FitEvent & { readonly kind: Kind };
type Rules<From> = { readonly [Kind in FitEvent['kind']]?: (fit: From, event: EventOf<Kind>, now: number) => Fit };

export const untried: Usable = { kind: 'untried' };
/** Pause between two probes of a refusing node (ms). */
export const recheckAfterMs = 60_000;
const pausesMs = {
  files: 10_000,
  storage: 10_000,
  client: 3_000,
  question: 1_000,
  returns: 2_000,
  refusal: recheckAfterMs,
};
/** A node that returns this number of parts in a row counts as refusing. */
export const returnsMax = 3;

function hold({ cause, reason, before, probe, returns }: Omit<Held, 'kind' | 'until'>, now: number): Held {
  const isFinal = cause === 'refusal' || returns >= returnsMax;
  const until = now + (isFinal ? recheckAfterMs : pausesMs[cause]);
  return { kind: isFinal ? 'refusing' : 'paused', cause, reason, until, before, probe, returns };
}

const leave = (_: Fit, { reason }: EventOf<'lackedEnvironment' | 'struckOut'>): Fit => ({ kind: 'left', reason });

const usable: Rules<Usable> = {
  committedRemotely: (_, { epoch }) => ({ kind: 'warmRemote', epoch }),
  blocked: (before, { cause, reason }, now) => hold({ cause, reason, before, returns: 0 }, now),
  returned: (before, { reason }, now) => hold({ cause: 'returns', reason, before, returns: 1 }, now),
  struckOut: leave,
};
const direct: Rules<Usable> = {
  ...usable,
  neededRemote: (_, { epoch }) => ({ kind: 'needsRemote', epoch }),
  lackedEnvironment: (_, { reason }) => ({ kind: 'unable', reason }),
};
const remote: Rules<Extract<Usable, { epoch: string }>> = {
  ...usable,
  // After a restart, the node possibly has a new mount.
  arrived: (fit, { epoch }) => (epoch === fit.epoch ? fit : untried),
  lackedEnvironment: leave,
};

const release = ({ before }: Held, event: FitEvent, now: number): Fit => moveFit(before, event, now);
const keepHeld = (fit: Held, event: FitEvent, now: number): Held => ({
  ...fit,
  before: release(fit, event, now) as Usable,
});
const held: Rules<Held> = {
  arrived: release,
  assigned: (fit, event, now) => hold({ ...keepHeld(fit, event, now), probe: event.attempt }, now),
  // An attempt that is not the probe was sent earlier, and says nothing about the present.
  ran: (fit, event, now) => (event.attempt === fit.probe ? release(fit, event, now) : fit),
  returned: (fit, { attempt, reason }, now) =>
    fit.cause === 'returns' && attempt === fit.probe ? hold({ ...fit, reason, returns: fit.returns + 1 }, now) : fit,
  blocked: (fit, { cause, reason }, now) => hold({ ...fit, cause, reason, returns: 0 }, now),
  neededRemote: keepHeld,
  committedRemotely: keepHeld,
  lackedEnvironment: release,
  struckOut: leave,
};

/** An event without a rule changes nothing, because reports can arrive late or twice. */
const transitions: { readonly [Kind in Fit['kind']]: Rules<Fit & { readonly kind: Kind }> } = {
  /** The node has not answered yet. In a sandbox job, this is also the state of a node that runs the job. */
  untried: { ...direct, ran: () => ({ kind: 'local' }) },
  /** The node runs the job on the real files. */
  local: direct,
  /** The node can run the job only remotely, and has had no remote part yet. */
  needsRemote: { ...remote, assigned: ({ epoch }) => ({ kind: 'coldRemote', epoch }) },
  /** The remote node has committed no part, so its items still wait for files. */
  coldRemote: remote,
  warmRemote: remote,
  paused: held,
  refusing: held,
  /** The node lacks the environment of the submitter. */
  unable: { arrived: () => untried },
  /** The remote node cannot run the job exactly. A restart does not help, because the cause is not on the node. */
  left: {},
};

export function moveFit(fit: Fit, event: FitEvent, now: number): Fit {
  const rule = transitions[fit.kind][event.kind] as typeof moveFit | undefined;
  return rule?.(fit, event, now) ?? fit;
}

export const isHeld = (fit: Fit): fit is Held => fit.kind === 'paused' || fit.kind === 'refusing';

/** Returns whether the answer of the node is no, and is unlikely to change by itself. */
export const isExcluded = (fit: Fit): fit is Extract<Fit, { reason: unknown }> =>
  fit.kind === 'refusing' || fit.kind === 'unable' || fit.kind === 'left';

/** Returns the state without a pause or a refusal. */
export const toStoredFit = (fit: Fit): StoredFit => (isHeld(fit) ? fit.before : fit.kind === 'unable' ? untried : fit);
