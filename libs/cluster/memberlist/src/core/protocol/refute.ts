import { broadcast } from './broadcast.js';
import { type StepContext, incrementIncarnation, note } from '../node.js';

/** Number of incarnations that a member has at the time 0. */
const incarnationsAtStart = 2 ** 24;

/**
 * Returns the highest incarnation that a node accepts at the time `now` (ms). Nobody could refute a false message at a fixed limit, so the
 * limit rises by one per second. It reaches 2³² in the year 2105.
 */
export const getIncarnationMax = (now: number): number => incarnationsAtStart + Math.floor(now / 1_000);

/** Returns whether a message leaves room for its refutation. Otherwise adds a note, and the caller must ignore the message. */
export function checkRefutable(context: StepContext, message: { node: string; incarnation: number }): boolean {
  if (message.incarnation <= getIncarnationMax(context.now)) return true;
  note(context, 'badMember', `incarnation ${message.incarnation} of ${JSON.stringify(message.node)} is too high`);
  return false;
}

/**
 * Refutes a suspicion about this node: sends an `alive` message with a higher incarnation (SWIM §4.2). This node was suspected because it
 * replied too late, so its health score increases (0 is healthy, Lifeguard §IV-A). See memberlist `state.go`, refute.
 */
export function refute(context: StepContext, accusedIncarnation: number): void {
  const { node } = context;
  if (incrementIncarnation(node) <= accusedIncarnation) node.incarnation = (accusedIncarnation + 1) >>> 0;
  node.awareness.apply(1);
  const { name, addr, port, meta, vsn } = node.self;
  const own = node.table.get(name);
  if (own !== undefined) node.table.update({ ...own, incarnation: node.incarnation });
  broadcast(context, name, { kind: 'alive', node: name, incarnation: node.incarnation, addr, port, meta, vsn });
  note(
    context,
    'refuted',
    `refuted a suspicion of incarnation ${accusedIncarnation} with incarnation ${node.incarnation}`,
  );
}
