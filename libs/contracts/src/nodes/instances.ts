import { z } from 'zod';
import type { MemberState } from '../membership.js';
import { count } from '../values/ids.js';
import { serviceNames } from '../values/service-names.js';

/** Maximum number of names in a group of instances, so that a summary does not grow with the cluster. */
const namesMax = 5;

const instancesSchema = z.object({
  count: count('number of instances'),
  nodes: z.array(z.string()).describe(`nodes of the first ${namesMax} instances, by name`),
});
type Instances = z.infer<typeof instancesSchema>;

export const serviceSummarySchema = z.object({
  service: z.string(),
  running: instancesSchema,
  lost: instancesSchema.describe('instances on dead nodes; a node that has left is in neither group'),
});
/** The instances of one service in a cluster. */
export type ServiceSummary = z.infer<typeof serviceSummarySchema>;

interface NodeServices {
  readonly name: string;
  readonly state: MemberState;
  readonly services?: readonly string[] | undefined;
}

/** Returns the instances of each of the six services, also of a service that runs nowhere. */
export function summarizeServices(nodes: readonly NodeServices[]): ServiceSummary[] {
  return serviceNames.map((service) => {
    const hosts = nodes.filter(({ services }) => services?.includes(service));
    const select = (...states: MemberState[]): Instances => {
      const names = hosts.filter(({ state }) => states.includes(state)).map(({ name }) => name);
      return { count: names.length, nodes: names.sort().slice(0, namesMax) };
    };
    return { service, running: select('alive', 'suspect'), lost: select('dead') };
  });
}

/** Names the nodes of a service for people, such as `node-1, node-2; lost on node-3`. */
export function formatInstances({ running, lost }: ServiceSummary): string {
  const format = ({ count: all, nodes }: Instances): string =>
    nodes.join(', ') + (all > nodes.length ? ` and ${all - nodes.length} more` : '');
  return (format(running) || 'none') + (lost.count > 0 ? `; lost on ${format(lost)}` : '');
}
