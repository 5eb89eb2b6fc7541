/* Decides what commands see of the connection to a host, and whether the supervisor connects again. Times are monotonic (ms). */
import { getBackoffMs } from '@das/kernel';
import { type HostState, waitForLinkMs } from './host-rules.js';
import type { MountObstacle, Obstacle, ObstacleKind } from './obstacles.js';

const pauseMs = { first: 250, last: 10_000 };

/** A host that drops each connection must not get logins without an end. */
const dropsMax = 5;
const isDrop = (kind: ObstacleKind | undefined): boolean => kind === 'dropped' || kind === 'busy';

/** The pauses between the first logins to a busy host (ms). By default, fail2ban bans an address at its fifth try. */
const busyPausesMs = [1_500, 3_000, 6_000];

/** After a link that has lasted for this time, the pauses between the tries begin with the shortest (ms). */
const steadyMs = 10_000;

/** The abilities of a ready host. */
interface Offer {
  readonly slots?: number | undefined;
  readonly hasSandbox?: boolean | undefined;
  readonly mountObstacle?: MountObstacle | undefined;
}

/** What commands see of a connection. */
export interface LinkState extends Offer {
  readonly state: HostState;
  readonly step?: string | undefined;
  readonly isUpload?: boolean | undefined;
  /** The step has lasted so long that the person gets a note. */
  readonly isSlow?: boolean | undefined;
  /** The guess before the node has tried a mount. */
  readonly mayLackMount?: boolean | undefined;
  readonly obstacle?: Obstacle | undefined;
}

const awaited: Partial<Record<HostState, string>> = {
  connecting: 'the login and its shell',
  preparing: 'the check of its programs',
  starting: 'its node to start',
};

/** Returns the step to show if a state of the start lasts. Undefined for other states. */
export const describeSlowStep = ({ state, step }: LinkState): string | undefined =>
  state in awaited ? (step ?? `still waiting for ${awaited[state]}`) : undefined;

/** The history of the tries to connect to one host. */
export interface Connection {
  /** The obstacles since the last steady link. */
  readonly kinds: readonly ObstacleKind[];
  /** Time since which the host is not ready. Undefined until a login has succeeded. */
  readonly lostAt?: number | undefined;
  /** Time at which the node of the current try has become ready. */
  readonly readyAt?: number | undefined;
  /** The cause of an outage, which lasts until the host is ready again. */
  readonly outage?: Obstacle | undefined;
}

export type ConnectionEvent =
  | { readonly kind: 'loggedIn' }
  | ({ readonly kind: 'progressed'; readonly state: 'preparing' | 'starting' } & Pick<
      LinkState,
      'step' | 'isUpload' | 'mayLackMount'
    >)
  | { readonly kind: 'ready'; readonly offer: Offer }
  | { readonly kind: 'ended'; readonly obstacle: Obstacle };

export interface ConnectionStep {
  readonly connection: Connection;
  /** Undefined if commands see no change. */
  readonly shown?: LinkState;
  /** After `ended`: the pause before the next try, or undefined if there must be none. */
  readonly pauseMs?: number;
}

/** Applies one event of a try. */
export function stepConnection(connection: Connection, event: ConnectionEvent, now: number): ConnectionStep {
  if (event.kind === 'ended') return endTry(connection, event.obstacle, now);
  if (event.kind === 'loggedIn') return { connection: { ...connection, lostAt: connection.lostAt ?? now } };
  if (event.kind === 'ready') {
    const shown: LinkState = { state: 'ready', ...event.offer };
    return { connection: { ...connection, readyAt: now, outage: undefined }, shown };
  }
  const { outage } = connection;
  return {
    connection,
    shown: {
      state: outage ? 'lost' : event.state,
      step: event.step,
      isUpload: event.isUpload,
      mayLackMount: event.mayLackMount,
      obstacle: outage,
    },
  };
}

function endTry(connection: Connection, obstacle: Obstacle, now: number): ConnectionStep {
  const { readyAt } = connection;
  const wasSteady = readyAt !== undefined && now - readyAt > steadyMs;
  const kinds = [...(wasSteady ? [] : connection.kinds), obstacle.kind];
  const lostAt = readyAt === undefined ? connection.lostAt : now;
  const pause = planReconnection({ kinds, lostForMs: lostAt === undefined ? undefined : now - lostAt });
  if (pause === undefined) return { connection, shown: { state: 'failed', obstacle } };
  // Before its first login, the host is still connecting, so a command waits for its prompts.
  if (lostAt === undefined) return { connection: { kinds }, pauseMs: pause };
  const shown: LinkState = { state: 'lost', obstacle };
  return { connection: { kinds, lostAt, outage: obstacle }, shown, pauseMs: pause };
}

/** The tries since the last steady link. `lostForMs` is undefined if no login has succeeded yet. */
interface Tries {
  readonly kinds: readonly ObstacleKind[];
  readonly lostForMs: number | undefined;
}

/** Returns the pause before the supervisor connects again by itself (ms), or undefined if it must not. */
export function planReconnection({ kinds, lostForMs }: Tries): number | undefined {
  if (lostForMs === undefined) return kinds.at(-1) === 'busy' ? busyPausesMs[kinds.length - 1] : undefined;
  const drops = kinds.filter(isDrop).length;
  const mayRepeat = kinds.at(-1) === 'network' || (isDrop(kinds.at(-1)) && drops <= dropsMax);
  if (!mayRepeat || lostForMs > waitForLinkMs.busy) return undefined;
  return getBackoffMs(pauseMs.first, kinds.length - 1, pauseMs.last);
}
