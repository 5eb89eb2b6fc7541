/* Decides when the supervisor logs in to a host, and with how many slots its node runs. */
import { getBackoffMs } from '@das/kernel';
import type { ObstacleKind } from './obstacles.js';

/** What a command wants from one host. */
export interface Wish {
  /** The person has named the host. Otherwise it is saved, or an earlier job names it. */
  readonly isNamed: boolean;
  /** `das node add`. */
  readonly saves: boolean;
  /** The command can show a prompt. */
  readonly canAsk: boolean;
  readonly slots?: number | undefined;
}

/** Returns whether a command starts a new login after this obstacle. Repeated refusals get an address banned. */
export const mayLogIn = (last: ObstacleKind | undefined, { isNamed, canAsk }: Wish): boolean =>
  isNamed || (last !== 'refused' && (last !== 'needsLogin' || canAsk));

/** Without a link, a node waits for this time if it is idle, and for the longer time if it has unfinished parts (ms). */
export const waitForLinkMs = { idle: 600_000, busy: 24 * 3_600_000 } as const;

const pauseMs = { first: 250, last: 10_000 };

/** A host that drops each connection must not get logins without an end. */
const dropsMax = 5;
const isDrop = (kind: ObstacleKind | undefined): boolean => kind === 'dropped' || kind === 'busy';

/** The pauses between the first logins to a busy host (ms). By default, fail2ban bans an address at its fifth try. */
const busyPausesMs = [1_500, 3_000, 6_000];

/** The tries since the last steady link. `lostForMs` is undefined if no login has succeeded yet. */
export interface Outage {
  readonly kinds: readonly ObstacleKind[];
  readonly lostForMs: number | undefined;
}

/** Returns the pause before the supervisor connects again by itself (ms), or undefined if it must not. */
export function planReconnection({ kinds, lostForMs }: Outage): number | undefined {
  if (lostForMs === undefined) return kinds.at(-1) === 'busy' ? busyPausesMs[kinds.length - 1] : undefined;
  const drops = kinds.filter(isDrop).length;
  const mayRepeat = kinds.at(-1) === 'network' || (isDrop(kinds.at(-1)) && drops <= dropsMax);
  if (!mayRepeat || lostForMs > waitForLinkMs.busy) return undefined;
  return getBackoffMs(pauseMs.first, kinds.length - 1, pauseMs.last);
}

/** The slots of a host. Undefined means one for each core. */
interface Slots {
  /** Of the last start of the node. */
  readonly planned: number | undefined;
  /** Known while the node is ready. */
  readonly running: number | undefined;
  readonly saved: number | undefined;
  readonly isSaved: boolean;
}

/** Returns the slots with which the node must run. A job that needs fewer slots limits itself, so the node need not restart. */
export function chooseSlots(
  { planned, running, saved, isSaved }: Slots,
  { isNamed, saves, slots }: Wish,
): number | undefined {
  if (saves) return slots;
  if (slots === undefined) return isNamed || isSaved ? saved : planned;
  return running !== undefined && slots <= running ? planned : slots;
}
