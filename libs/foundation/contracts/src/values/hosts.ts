import { z } from 'zod';
import { limits } from './limits.js';
import { type Labels, type Placement, isPermitted, toLabelledNode } from './placement.js';

/** Maximum number of entries in `hosts`. Every assignment of the job contains them. */
const hostsMax = 1_000;

/** The label of the nodes that a supervisor runs over SSH. */
export const sshLabel = { via: 'ssh' } as const;

/** A state that only the supervisor of a node knows, because the node sends no heartbeat then. */
export const hostReportSchema = z.object({
  state: z
    .enum(['starting', 'failed', 'died'])
    .describe('failed: the node could not start; died: its process has ended'),
  reason: z.string().max(limits.messageChars).optional(),
  epoch: z.string().max(64).optional().describe('for `died`: the epoch in the heartbeats of that process'),
});
export type HostReport = z.infer<typeof hostReportSchema>;

export const hostsSchema = z
  .record(
    z.string().regex(/^[A-Za-z0-9_-]{1,64}$/, 'expected the name of a node'),
    z.int().min(0).max(limits.slotsMax).nullable(),
  )
  .refine((hosts) => Object.keys(hosts).length <= hostsMax, `expected at most ${hostsMax} nodes`)
  .describe(
    'by the name of a node, the number of its slots that the job may use, or null for all; a reserved node runs only jobs that name it here or in `placement`, and may join later',
  );
export type Hosts = z.infer<typeof hostsSchema>;

/** The options of a job that select its nodes. */
export interface NodeChoice {
  readonly placement?: Placement | undefined;
  readonly hosts?: Hosts | undefined;
}

/** The properties of a node by which a job selects it. */
export interface Candidate {
  readonly name: string;
  readonly id?: string | undefined;
  readonly labels?: Labels | undefined;
  readonly isReserved?: boolean | undefined;
}

const isHost = ({ hosts }: NodeChoice, name: string): boolean => hosts !== undefined && Object.hasOwn(hosts, name);

/** Returns the number of slots that the job may use on a node. It is Infinity unless `hosts` has a limit. */
export const getHostSlots = (choice: NodeChoice, name: string): number =>
  (isHost(choice, name) ? choice.hosts?.[name] : undefined) ?? Number.POSITIVE_INFINITY;

/** Returns whether a reservation keeps the node from the job. Only a name lifts it, because a node chooses its own ID. */
export const isWithheld = (choice: NodeChoice, { name, isReserved }: Candidate): boolean =>
  isReserved === true && !isHost(choice, name) && choice.placement?.['name']?.includes(name) !== true;

/** Returns whether the job may run on the node, and so whether the node may see its code and data. */
export const mayRunOn = (choice: NodeChoice, node: Candidate): boolean =>
  !isWithheld(choice, node) &&
  getHostSlots(choice, node.name) > 0 &&
  (choice.placement === undefined || isPermitted(choice.placement, toLabelledNode(node.name, node.id, node.labels)));

/** Returns the names in `hosts` that may run the job once they are present. Their labels are not known before. */
export const listWantedHosts = ({ hosts = {}, placement: { name = [] } = {} }: NodeChoice): string[] =>
  Object.keys(hosts).filter((host) => hosts[host] !== 0 && (name.length === 0 || name.includes(host)));
