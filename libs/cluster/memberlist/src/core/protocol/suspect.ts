import { broadcast } from './broadcast.js';
import type { MessageOf } from '../codec/message.js';
import { getProbePeriod } from '../config.js';
import { handleDead } from './dead.js';
import type { Node, StepContext } from '../node.js';
import { checkRefutable, refute } from './refute.js';
import { Suspicion } from '../suspicion.js';
import { calculateSuspicionTimeout } from '../timing.js';

/** Handles a `suspect` message: a member did not reply to the sender (memberlist `state.go`, suspectNode; SWIM §4.2; Lifeguard §IV-B). */
export function handleSuspect(context: StepContext, message: MessageOf<'suspect'>): void {
  const { node } = context;
  const member = node.table.get(message.node);
  if (member === undefined || message.incarnation < member.incarnation || !checkRefutable(context, message)) return;
  const suspicion = node.suspicions.get(member.name);
  if (suspicion !== undefined) {
    if (!suspicion.confirm(message.from)) return;
    broadcast(context, member.name, message);
    armSuspicion(context, member.name, suspicion);
    return;
  }
  if (member.state !== 'alive') return;
  if (member.name === node.config.name) return refute(context, message.incarnation);
  broadcast(context, member.name, message);
  const suspected = {
    ...member,
    incarnation: message.incarnation,
    state: 'suspect',
    stateChange: context.now,
  } as const;
  node.table.update(suspected);
  const started = startSuspicion(node, message.from, context.now, node.config.getSuspicionGraceMs?.(member) ?? 0);
  node.suspicions.set(member.name, started);
  armSuspicion(context, member.name, started);
  context.effects.push({ kind: 'member', change: 'suspect', member: suspected });
}

/** Creates a suspicion. If the cluster has too few members to confirm it, the suspicion has the minimum duration from the start. */
function startSuspicion(node: Node, from: string, startedAt: number, graceMs: number): Suspicion {
  const { suspicionMult, suspicionMaxTimeoutMult } = node.config;
  const n = node.table.size;
  const wanted = suspicionMult - 2;
  const k = n - 2 < wanted ? 0 : wanted;
  const minMs = calculateSuspicionTimeout(suspicionMult, n, getProbePeriod(node.config));
  return new Suspicion({
    from,
    k,
    minMs: minMs + graceMs,
    maxMs: suspicionMaxTimeoutMult * minMs + graceMs,
    startedAt,
  });
}

function armSuspicion(context: StepContext, name: string, suspicion: Suspicion): void {
  const { timers, suspicionTimers } = context.node;
  const at = Math.max(suspicion.deadline, context.now);
  if ((suspicionTimers.get(name) ?? Infinity) <= at) return;
  suspicionTimers.set(name, at);
  timers.set(at, { kind: 'suspicion', name });
}

/** Handles the timer of a suspicion. Declares the member dead if it is still suspect and the deadline of its suspicion has passed. */
export function endSuspicion(context: StepContext, name: string, at: number): void {
  const { node } = context;
  if (node.suspicionTimers.get(name) === at) node.suspicionTimers.delete(name);
  const suspicion = node.suspicions.get(name);
  const member = node.table.get(name);
  if (suspicion === undefined || member?.state !== 'suspect') return;
  if (suspicion.deadline > context.now) return armSuspicion(context, name, suspicion);
  handleDead(context, { kind: 'dead', node: name, incarnation: member.incarnation, from: node.config.name });
}
