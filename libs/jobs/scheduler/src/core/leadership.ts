import type { BodyOf, coordinator } from '@das/contracts';
import type { NodeId } from '@das/kernel';

/** What a job-splitter knows about the leader of the cluster. The object never changes. Functions that handle an event return a new one. */
export interface Leadership {
  readonly node: NodeId;
  /** A new ID for every start of the job-splitter. */
  readonly epoch: string;
  /** Highest term that was announced. Announcements of lower terms are outdated. */
  readonly highestTerm: number;
  /** The term in which this node is the leader. Undefined if it is not the leader. */
  readonly term: number | undefined;
}

export type LeadershipEffect =
  | { readonly kind: 'leave' }
  | { readonly kind: 'enter'; readonly term: number; readonly trustedUntil: number }
  | { readonly kind: 'trust'; readonly until: number }
  /**
   * An announcement had a lower term than an earlier announcement. Terms decrease only if the database was replaced by a new one. To check
   * this, the service reads the current term from the store and passes it to {@link onTermRead}.
   */
  | { readonly kind: 'askTerm'; readonly heard: number; readonly highestTerm: number };

interface Step {
  readonly state: Leadership;
  readonly effects: readonly LeadershipEffect[];
}

export const createLeadership = (node: NodeId, epoch: string): Leadership => ({
  node,
  epoch,
  highestTerm: 0,
  term: undefined,
});

/**
 * Starts a scheduler when this node becomes the leader. Stops it when another node leads or this node resigns. `now` is the monotonic clock
 * of this process (ms).
 */
export function onCoordinator(state: Leadership, message: BodyOf<typeof coordinator>, now: number): Step {
  const { leader, term, resigned, trustMs, epoch } = message;
  if (term < state.highestTerm)
    return { state, effects: [{ kind: 'askTerm', heard: term, highestTerm: state.highestTerm }] };
  const updated = { ...state, highestTerm: term };
  // If the store granted the term to an earlier process of this service, this process must not use the term, because writes of the earlier
  // process are possibly still in progress.
  const isOwnTerm = leader === state.node && (epoch === undefined || epoch === state.epoch);
  if (!isOwnTerm || resigned) return resignTerm(updated);
  const until = now + trustMs;
  if (state.term === term) return { state: updated, effects: [{ kind: 'trust', until }] };
  const previous = resignTerm(updated);
  return {
    state: { ...previous.state, term },
    effects: [...previous.effects, { kind: 'enter', term, trustedUntil: until }],
  };
}

/**
 * Handles the store's reply to the effect `askTerm`. If the announced term is the current term in the store, the next announcement of this
 * term is accepted. Ignores the reply if a higher term was announced after the request.
 */
export function onTermRead(
  state: Leadership,
  asked: { heard: number; highestTerm: number },
  current: number,
): Leadership {
  if (current !== asked.heard || state.highestTerm !== asked.highestTerm) return state;
  return { ...state, highestTerm: asked.heard - 1 };
}

/** Stops the scheduler because its term has ended or the service stops. */
export function resignTerm(state: Leadership): Step {
  if (state.term === undefined) return { state, effects: [] };
  return { state: { ...state, term: undefined }, effects: [{ kind: 'leave' }] };
}

/** Called when a scheduler reports that its term has ended. Stops that scheduler, unless a scheduler of a later term already runs. */
export function onTermEnded(state: Leadership, term: number): Step {
  return state.term === term ? resignTerm(state) : { state, effects: [] };
}
