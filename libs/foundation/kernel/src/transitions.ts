import { InvalidTransitionError } from './errors.js';

/** A state table: each state with the states that may follow it. A terminal state has an empty list. */
export type TransitionTable<S extends string> = { readonly [K in S]: readonly S[] };

/**
 * Returns a copy of the object in the state `to`. The object itself is not changed.
 * @param causedBy the component that requested the transition, for the error message
 * @throws InvalidTransitionError if the table does not permit the transition. This is always a bug in the code, never an invalid input.
 */
export function move<S extends string, T extends { readonly state: S }>(
  table: TransitionTable<S>,
  thing: T,
  to: S,
  causedBy: string,
): T {
  if (!table[thing.state].includes(to)) throw new InvalidTransitionError(thing.state, to, causedBy);
  return { ...thing, state: to };
}

/** Returns whether no other state can follow this state. */
export function isTerminal<S extends string>(table: TransitionTable<S>, state: S): boolean {
  return table[state].length === 0;
}
