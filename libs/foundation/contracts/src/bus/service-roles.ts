import { hasRole } from '../access/senders.js';
import type { NodeRole } from '../values/node-credential.js';
import type { ServiceName } from '../values/service-names.js';

/** The lowest role that permits the messages of each service on a control node. tools/reference/asyncapi.spec.mjs checks this. */
export const serviceRoles: Readonly<Record<ServiceName, NodeRole>> = {
  membership: 'control',
  election: 'control',
  'job-splitter': 'control',
  executor: 'worker',
  'results-store': 'authority',
  telemetry: 'control',
};

const servicesOfWorkers: readonly ServiceName[] = ['membership', 'executor', 'telemetry'];

/** Returns the role of a service's credential, which never exceeds the role of its node. Undefined if such a node cannot run the service. */
export function findServiceRole(service: ServiceName, nodeRole: NodeRole): NodeRole | undefined {
  if (hasRole(nodeRole, serviceRoles[service])) return serviceRoles[service];
  return servicesOfWorkers.includes(service) ? nodeRole : undefined;
}
