import { formatDuration } from '@das/kernel';

/** When a node stops by itself. */
export interface RetirementRules {
  /** Time without an attempt (ms). */
  readonly idleMs?: number | undefined;
  /** From this time on, the node accepts no attempts (ms since 1970). */
  readonly drainAt?: number | undefined;
}

/** `stop` contains the reason. */
export type Retirement = 'work' | 'drain' | { readonly stop: string };

/** Decides whether a node goes on. `idleForMs` is undefined while it has an attempt, and `now` is in ms since 1970. */
export function decideRetirement(rules: RetirementRules, idleForMs: number | undefined, now: number): Retirement {
  const { idleMs = Infinity, drainAt = Infinity } = rules;
  if (now >= drainAt) return idleForMs === undefined ? 'drain' : { stop: 'its time limit is near' };
  return idleForMs !== undefined && idleForMs >= idleMs
    ? { stop: `it had no work for ${formatDuration(idleMs)}` }
    : 'work';
}
