import { send } from './broadcast.js';
import { type MessageOf, encodeMessage } from '../codec/message.js';
import { hasProbeChoice, getProbePeriod } from '../config.js';
import type { StepContext } from '../node.js';
import type { Member } from '../types.js';

/** Creates the message with which this node suspects a member. */
export function createSuspicion({ node }: StepContext, target: Member): MessageOf<'suspect'> {
  return { kind: 'suspect', incarnation: target.incarnation, node: target.name, from: node.config.name };
}

/**
 * Sends the suspicion to the suspect again and again, until the suspicion ends. Gossip sends it only a few times, within a few hundred
 * milliseconds. If the suspect was disconnected or suspended at that time, it would not learn of the suspicion, and could not refute it.
 */
export function startReminding(context: StepContext, name: string): void {
  const suspicion = context.node.suspicions.get(name);
  // With the settings of HashiCorp memberlist, no reminders are necessary. A suspicion then lasts for several probe intervals, and each
  // probe of the suspect also contains the suspicion.
  if (!hasProbeChoice(context.node.config) || suspicion === undefined || suspicion.reminds) return;
  suspicion.reminds = true;
  scheduleReminder(context, name);
}

/** Sends a reminder to the suspect, and schedules the next one after a probe period. */
export function remind(context: StepContext, name: string): void {
  const { node } = context;
  const member = node.table.get(name);
  if (member?.state !== 'suspect' || node.suspicions.get(name)?.reminds !== true) return;
  send(context, member, [encodeMessage(createSuspicion(context, member))], member);
  scheduleReminder(context, name);
}

function scheduleReminder({ node, now }: StepContext, name: string): void {
  node.timers.set(now + getProbePeriod(node.config), { kind: 'remind', name });
}
