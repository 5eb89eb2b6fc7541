import { type ServiceName, serviceNames } from '@das/platform';

/**
 * `kill`: SIGKILL, then a restart after a delay. `pause`: SIGSTOP, then SIGCONT after a delay. `restart`: SIGTERM, then an immediate
 * restart.
 */
export type Action = 'kill' | 'pause' | 'restart';
/**
 * The role of the affected node. The node with this role is determined when the fault starts. `other` is neither the leader nor the contact
 * node of the job.
 */
export type Place = 'leader' | 'contact' | 'other';
/** Child processes of an executor: the worker runs a part, the fork server starts workers, and the reaper cleans up after them. */
export type Helper = 'worker' | 'forkServer' | 'reaper';
export type ServerName = 'postgres' | 'nats';

/** The target of a fault. A node includes all its processes. */
export type Target =
  | { readonly on: 'node'; readonly place: Place }
  | { readonly on: 'service'; readonly service: ServiceName; readonly place: Place }
  | { readonly on: 'helper'; readonly helper: Helper; readonly place: Place }
  | { readonly on: 'server'; readonly server: ServerName };

/** A kind of fault. It has its own row in the report. */
export interface FaultKind {
  readonly name: string;
  readonly action: Action;
  readonly target: Target;
}

/** Whether a node runs as a single process or with one process for each service. */
export type Processes = 'single' | 'split';

const actions: readonly Action[] = ['kill', 'pause', 'restart'];
const placeNames = { leader: 'leader', contact: 'contact node', other: 'other node' } as const;

const nodeFaults = (['leader', 'contact', 'other'] as const).flatMap((place) =>
  actions.map((action) => ({ name: `${action} ${placeNames[place]}`, action, target: { on: 'node', place } as const })),
);

const serverFaults = (['postgres', 'nats'] as const).flatMap((server) =>
  actions.map((action) => ({
    name: `${action} ${server === 'nats' ? 'NATS' : 'Postgres'}`,
    action,
    target: { on: 'server', server } as const,
  })),
);

/**
 * Faults of the child processes of an executor. The action `restart` is missing, because the executor cannot distinguish it from `kill`.
 */
const helperFaults = (['worker', 'forkServer', 'reaper'] as const).flatMap((helper) =>
  (['kill', 'pause'] as const).map((action) => ({
    name: `${action} ${helper}`,
    action,
    target: { on: 'helper', helper, place: 'other' } as const,
  })),
);

/** Faults of single services on the leader, where the loss of a service has the largest effect. */
const serviceFaults = serviceNames.flatMap((service) =>
  actions.map((action) => ({
    name: `${action} ${service} of the leader`,
    action,
    target: { on: 'service', service, place: 'leader' } as const,
  })),
);

/** Returns all kinds of faults for this process layout. */
export function listFaultKinds(processes: Processes): readonly FaultKind[] {
  const everywhere = [...nodeFaults, ...serverFaults, ...helperFaults];
  return processes === 'split' ? [...everywhere, ...serviceFaults] : everywhere;
}
