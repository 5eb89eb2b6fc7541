import { type ServiceName, serviceNames } from '@das/platform';
import { z } from 'zod';

/** Settings of a node. Each service has its own schema for its settings. */
export const nodeConfig = z.object({
  DAS_NODE_PROCESSES: z
    .enum(['single', 'split'])
    .default('single')
    .describe('single: all services in one process (110 MB instead of 300 MB); split: one process each.'),
  DAS_NODE_SERVICES: z
    .string()
    .default(serviceNames.join(','))
    .transform((list) => list.split(',').map((name) => name.trim()))
    .pipe(z.array(z.enum(serviceNames)).min(1))
    .describe(
      'Services of this node, separated by commas. A node without results-store uses the instances on other nodes. Without this setting, `das up` omits the results-store after the fifth node.',
    )
    .meta({ topic: 'machine' }),
});

/** The job-splitter starts last, because its API needs replies from the other services. Services stop in the reverse order. */
const startOrder: readonly ServiceName[] = [
  'results-store',
  'telemetry',
  'membership',
  'election',
  'executor',
  'job-splitter',
];

/** Returns the services in the order in which they start, without duplicates. */
export function sortByStartOrder(names: readonly ServiceName[]): ServiceName[] {
  return startOrder.filter((name) => names.includes(name));
}
