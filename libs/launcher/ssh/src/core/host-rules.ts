/* Decides when the supervisor logs in to a host, and with how many slots its node runs. */
import type { ObstacleKind } from './obstacles.js';

/** What a command wants from one host. */
export interface HostDemand {
  /** The person has named the host. Otherwise it is saved, or an earlier job names it. */
  readonly isNamed: boolean;
  /** The command continues a job that names the host, as `das retry` does. */
  readonly isOfJob?: boolean;
  /** `das node add`. */
  readonly saves: boolean;
  /** The command can show a prompt. */
  readonly canAsk: boolean;
  readonly slots?: number | undefined;
}

/** Returns whether a command starts a new login after this obstacle. Repeated refusals get an address banned. */
export const mayLogIn = (last: ObstacleKind | undefined, { isNamed, canAsk }: HostDemand): boolean =>
  isNamed || (last !== 'refused' && (last !== 'needsLogin' || canAsk));

/** Without a link, a node waits for this time if it is idle, and for the longer time if it has unfinished parts (ms). */
export const waitForLinkMs = { idle: 600_000, busy: 24 * 3_600_000 } as const;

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
  { isNamed, saves, slots }: HostDemand,
): number | undefined {
  if (saves) return slots;
  if (slots === undefined) return isNamed || isSaved ? saved : planned;
  return running !== undefined && slots <= running ? planned : slots;
}

/** The settings of a host that take effect only when its node starts, by the names of their variables. */
export type StartSettings = Readonly<Record<'DAS_SSH_FOLDER' | 'DAS_SSH_SETUP' | 'DAS_SSH_IDLE_MS', string>>;

/** Returns the settings to which a command gives another value. A command without a variable leaves its setting as it is. */
export const listChangedSettings = (current: StartSettings, env: Partial<Record<string, string>>): string[] =>
  Object.entries(current).flatMap(([name, value]) => ((env[name] ?? value) === value ? [] : name));

/** The states of a host, as commands see them. */
export const hostStates = ['off', 'connecting', 'preparing', 'starting', 'ready', 'lost', 'failed'] as const;
export type HostState = (typeof hostStates)[number];

/**
 * Returns whether a wish needs a new connection. A node that has unfinished items must not restart: `startIfIdle` asks the cluster first,
 * and `refuse` is for a lost node, whose items are unknown. `hasOtherPlan`: the wish changes the slots or a setting.
 */
export function planConnection(
  host: { readonly state: HostState; readonly obstacle: ObstacleKind | undefined; readonly hasOtherPlan: boolean },
  demand: HostDemand,
): 'keep' | 'start' | 'startIfIdle' | 'refuse' {
  if (host.state === 'off' || host.state === 'failed') return mayLogIn(host.obstacle, demand) ? 'start' : 'keep';
  if (!host.hasOtherPlan) return 'keep';
  if (host.state === 'lost') return 'refuse';
  return host.state === 'ready' ? 'startIfIdle' : 'start';
}
