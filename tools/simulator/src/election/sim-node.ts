import type { NodeId } from '@das/kernel';
import type { ElectionEvent, ElectorState } from '@das/election';
import type { SimClock } from './sim-clock.js';
import type { SimDisk } from './sim-disk.js';

/** One machine with its current process. `life` counts the runs of the process. The clock and the disk survive a restart. */
export interface SimNode {
  readonly name: NodeId;
  readonly clock: SimClock;
  readonly disk: SimDisk;
  life: number;
  state: ElectorState;
  up: boolean;
  paused: boolean;
  inbox: { readonly event: ElectionEvent; readonly life: number }[];
  splitter: { up: boolean; epoch: number };
}

/**
 * Returns the events that arrived while a process was suspended. The timers of the process come before the messages of other nodes, because
 * this order is the most likely to cause errors.
 */
export function takeInbox(node: SimNode): SimNode['inbox'] {
  const inbox = node.inbox.splice(0);
  return inbox.sort((a, b) => Number(b.event.kind === 'timer') - Number(a.event.kind === 'timer'));
}
