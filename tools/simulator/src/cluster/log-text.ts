import type { SchedulerEffect } from '@das/scheduler';

/** Returns an effect without its large fields, for the log. */
export function shortenEffect(effect: SchedulerEffect): unknown {
  if (effect.kind !== 'send') return effect;
  return {
    kind: 'send',
    node: effect.node,
    attempts: effect.request.assignments.map((a) => `${a.job} ${a.part}/${a.attempt}`),
  };
}
