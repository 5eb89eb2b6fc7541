import { isIP } from 'node:net';
import { type Cancel, type Clock, toLocalHost } from '@das/kernel';
import type { ClusterOptions } from './cluster-options.js';
import type { NodeProcess } from './node-process.js';
import type { Server } from './server-watch.js';
import { findBoundAddress, watchAddress } from './home/address-watch.js';

interface Parts {
  readonly clock: Clock;
  readonly findGossipBind: (() => Promise<string | undefined>) | undefined;
  /** Returns undefined unless the cluster is ready. */
  readonly getRunning: () => { readonly nodes: readonly NodeProcess[]; readonly nats: Server | undefined } | undefined;
}

/** Restarts the processes that listen on an address when the machine gets another one. The user must change an IP address in `bind`. */
export function followAddress({ bind, joined, note }: ClusterOptions, parts: Parts): Cancel {
  const find = bind === undefined ? parts.findGossipBind : (used?: string) => findBoundAddress(bind, used);
  if (find === undefined) return () => undefined;
  const step =
    bind !== undefined && isIP(bind) && toLocalHost(bind) === bind
      ? `if it does not return, run \`das down\`; \`das ${joined ? 'join' : 'up'}\` then names the next step`
      : 'the nodes wait for a new one';
  const onMoved = (address: string): boolean => {
    const running = parts.getRunning();
    if (running === undefined) return false;
    note?.(`this machine has the new address ${address}, so its nodes restart`);
    for (const node of running.nodes) node.requestRestart();
    // After a failure, the watch of the server tries again.
    if (bind !== undefined && !isIP(bind)) running.nats?.restart().catch(() => undefined);
    return true;
  };
  const onLost = (address: string) => note?.(`this machine has lost its address ${address}; ${step}`);
  return watchAddress({ clock: parts.clock, find, onLost, onMoved });
}
