import { broadcast } from './broadcast.js';
import type { MessageOf } from '../codec/message.js';
import { isPresent } from '../member-table.js';
import type { StepContext } from '../node.js';
import { checkRefutable, refute } from './refute.js';
import type { Member } from '../types.js';

/**
 * Handles a `dead` message. If the member itself sent the message, it has left. Otherwise it has failed (memberlist `state.go`, deadNode).
 */
export function handleDead(context: StepContext, message: MessageOf<'dead'>, token?: number): void {
  const { node } = context;
  const known = node.table.get(message.node);
  if (known === undefined || message.incarnation < known.incarnation) return;
  if (message.incarnation > known.incarnation && !checkRefutable(context, message)) return;
  node.suspicions.delete(known.name);
  if (!isPresent(known)) return;
  if (known.name === node.config.name && !node.leaving) return refute(context, message.incarnation);
  broadcast(context, known.name, message, token);
  const member: Member = {
    ...known,
    incarnation: message.incarnation,
    state: message.from === message.node ? 'left' : 'dead',
    stateChange: context.now,
  };
  node.table.update(member);
  context.effects.push({ kind: 'member', change: 'leave', member });
}
