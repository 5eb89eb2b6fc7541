// Lets the kernel drop the packets of a network.
import type { Namespace } from '../support/namespace.js';

function addRule(network: Namespace, rule: string): void {
  network.run('nft', 'add table inet faults');
  network.run('nft', 'add chain inet faults in { type filter hook input priority 0 ; }');
  network.run('nft', `add rule inet faults in ${rule}`);
}

/** Drops a random share of all incoming packets (percent). This affects UDP and TCP. */
export const losePackets = (network: Namespace, percent: number): void =>
  addRule(network, `numgen random mod 1000 < ${Math.round(percent * 10)} counter drop`);

/** Returns the number of packets that were lost so far. */
export function countLost(network: Namespace): number {
  const counters = network.run('nft', 'list chain inet faults in').matchAll(/counter packets (\d+)/g);
  return [...counters].reduce((sum, [, packets]) => sum + Number(packets), 0);
}

/** Drops all UDP packets from and to an address. TCP connections still work. */
export function dropDatagrams(network: Namespace, address: string): void {
  for (const end of ['saddr', 'daddr']) addRule(network, `ip ${end} ${address} meta l4proto udp drop`);
}
