import type { MemberState } from '../membership.js';
import { type ServiceName, serviceNames } from '../values/service-names.js';
import type { ServiceSummary } from './filter.js';
import type { MissingServices } from './missing-services.js';

/** Maximum number of names in a group of instances, so that a summary does not grow with the cluster. */
const namesMax = 5;

/** Interval at which a service reports itself if its node has no membership service (ms). Nothing else shows that it is alive. */
export const instanceReportEveryMs = 2_000;

/** A job-splitter needs these services on its own node. It can use the others on any node. */
const servicesOfNode: readonly string[] = ['membership', 'election'];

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

/** Counts the instances of missing services as lost. Gossip needs half a minute to notice that a single service of a node has stopped. */
export function dropMissingInstances(
  summaries: readonly ServiceSummary[],
  found: MissingServices | undefined,
): ServiceSummary[] {
  return summaries.map((summary) => {
    const { service, running, lost } = summary;
    if (found?.missing.some((one) => one === service) !== true) return summary;
    const isGone = (name: string): boolean => !servicesOfNode.includes(service) || name === found.node;
    const gone = running.nodes.filter(isGone);
    return {
      service,
      running: { count: running.count - gone.length, nodes: running.nodes.filter((name) => !isGone(name)) },
      lost: { count: lost.count + gone.length, nodes: [...lost.nodes, ...gone].slice(0, namesMax) },
    };
  });
}

/** Names the nodes of a service for people, such as `node-1, node-2; lost on node-3`. */
export function formatInstances({ running, lost }: ServiceSummary): string {
  const format = ({ count: all, nodes }: Instances): string =>
    nodes.join(', ') + (all > nodes.length ? ` and ${all - nodes.length} more` : '');
  return (format(running) || 'none') + (lost.count > 0 ? `; lost on ${format(lost)}` : '');
}

const descriptions: Readonly<Record<ServiceName, (node: string) => string>> = {
  membership: (node) => `the service membership of ${node} is missing, so that node does not know the other nodes`,
  election: (node) => `the service election of ${node} is missing, so that node knows no leader`,
  'job-splitter': () => 'the service job-splitter is missing, so the cluster has no API, and jobs wait',
  executor: () => 'the service executor is missing, so jobs wait',
  'results-store': () => 'the service results-store is missing, so jobs wait, and no job is accepted',
  telemetry: () => 'the service telemetry is missing, so the cluster sends no alerts and has no metrics',
};

/** Names a missing service and its consequence. `das status`, the dashboard and the alert use the same words. */
export const describeMissingService = (service: ServiceName, node: string): string => descriptions[service](node);
