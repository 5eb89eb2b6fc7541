import { isMqttUrl, needsAuthority } from '../cluster-options.js';
import { Resource } from '../lifecycle.js';
import { secureHome } from '../home/secured-home.js';
import type { JoinedNode } from '../joined/joined-node.js';
import { AnnouncedServers } from '../nats/announced-servers.js';
import type { ServerMachine } from '../replication/server-machine.js';
import type { Broker, MachineContext } from './machine.js';
import { type OwnBroker, startOwnBroker } from './own-broker.js';

/** Returns the authority of the home. The first call creates it. */
export const loadAuthority = ({ home, options, watch }: MachineContext) =>
  secureHome(home, options.env, watch.clock.now());

/** Returns the NATS server that this machine runs. On a server machine, it has routes to the other two. */
export function createOwnBroker(context: MachineContext, getMachine?: () => ServerMachine | undefined): Broker {
  const open = async (): Promise<OwnBroker> => {
    const parts = { ...context, token: context.getToken(), authority: await loadAuthority(context) };
    return startOwnBroker(context.options, context.getRecord(), parts, getMachine?.()?.natsOptions);
  };
  const nats = new Resource(open, ({ front, server }) => (front?.close(), server.stop()));
  return {
    // The change also reaches the reaper, which stops the server if the supervisor is killed while it starts another one.
    start: () => nats.start().then(context.watch.onChange),
    stop: () => nats.stop(),
    get url() {
      return context.options.natsUrl ?? getMachine?.()?.natsUrl ?? nats.value?.server.url ?? '';
    },
    get own() {
      return nats.value;
    },
  };
}

/** Returns a broker that runs elsewhere. The home remembers the servers that it announces. */
export function createOtherBroker(context: MachineContext, natsUrl: string, joined?: JoinedNode): Broker {
  const { options, home, watch } = context;
  const open = async (): Promise<AnnouncedServers | undefined> => {
    if (needsAuthority(options)) await loadAuthority(context);
    if (options.via || isMqttUrl(natsUrl)) return undefined;
    const servers = new AnnouncedServers({ home, natsUrl, note: watch.note });
    await servers.load();
    return servers;
  };
  const announced = new Resource(open, (servers) => servers?.flush());
  return {
    start: () => announced.start(),
    stop: () => announced.stop(),
    get url() {
      const url = joined?.brokerUrl ?? natsUrl;
      return joined?.verifiesBroker ? (announced.value?.putFirst(url) ?? url) : url;
    },
    get fallbackUrl() {
      return announced.value?.fallbackUrl;
    },
    recordServers(addresses) {
      announced.value?.record(addresses);
      joined?.learnServers(announced.value?.addresses ?? []);
    },
  };
}
