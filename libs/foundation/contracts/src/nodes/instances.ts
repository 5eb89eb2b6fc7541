import type { MemberState } from '../membership.js';
import { serviceNames } from '../values/service-names.js';
import type { ServiceSummary } from './filter.js';

/** Maximum number of names in a group of instances, so that a summary does not grow with the cluster. */
const namesMax = 5;

/** Interval at which a service reports itself if its node has no membership service (ms). Nothing else shows that it is alive. */
export const instanceReportEveryMs = 2_000;

type Instances = ServiceSummary['running'];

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
