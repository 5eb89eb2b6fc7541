import { type HomeRecord, updateHomeRecord } from '@das/cluster-home';
import { StartError } from '@das/platform/basics';
import { isPortFree } from '@das/embedded-servers';
import type { ClusterOptions } from '../cluster-options.js';

type Options = Pick<ClusterOptions, 'bind' | 'natsPort' | 'port' | 'nodes' | 'note'>;

/**
 * Returns the NATS port for this start: the requested port, or the port of the last start. Returns undefined if any free port is suitable.
 * @throws StartError if `bind` is set and another program uses the port of the last start. With `bind`, other machines may have joined
 * through this port. They would not find the cluster at another port.
 */
export async function chooseNatsPort(options: Options, { natsPort }: HomeRecord): Promise<number | undefined> {
  if (options.natsPort !== undefined || natsPort === undefined) return options.natsPort;
  if (await isPortFree(natsPort, options.bind)) return natsPort;
  if (options.bind !== undefined)
    throw new StartError(
      `port ${natsPort}, which joined machines use to reach this cluster, is in use by another program`,
      {
        hint: 'stop that program, or choose another port with --nats-port and run `das join` on those machines again',
      },
    );
  options.note?.(`port ${natsPort}, which NATS used before, is in use by another program, so NATS gets another port`);
  return undefined;
}

/**
 * Returns the REST port of each node by name: the requested port, or the port of the last start. A node that is not in the result gets any
 * free port.
 */
export async function chooseRestPorts(options: Options, { restPorts }: HomeRecord): Promise<Record<string, number>> {
  const chosen: Record<string, number> = {};
  for (const [index, node] of options.nodes.entries()) {
    const port = options.port === undefined ? restPorts[node] : options.port + index;
    if (port === undefined) continue;
    if (options.port !== undefined || (await isPortFree(port, options.bind))) chosen[node] = port;
    else
      options.note?.(
        `port ${port}, which ${node} used before, is in use by another program, so ${node} gets another port`,
      );
  }
  return chosen;
}

/** Stores the ports for the next start. With the same ports, clients and joined machines find the cluster again. */
export async function keepPorts(
  home: string,
  nodes: readonly { readonly name: string; readonly rest: string | undefined }[],
  ofBroker: Pick<HomeRecord, 'natsPort' | 'brokerPort'> | undefined,
): Promise<void> {
  const ports = nodes.flatMap(({ name, rest }) =>
    rest === undefined ? [] : [[name, Number(new URL(rest).port)] as const],
  );
  await updateHomeRecord(home, { restPorts: Object.fromEntries(ports), ...ofBroker });
}
