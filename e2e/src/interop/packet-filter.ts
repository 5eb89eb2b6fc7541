// Lets the kernel drop the packets of a network.
import type { Namespace } from '../support/namespace.js';

function addRule(network: Namespace, rule: string): void {
  network.run('nft', 'add table inet faults');
  network.run('nft', 'add chain inet faults in { type filter hook input priority 0 ; }');
  network.run('nft', `add rule inet faults in ${rule}`);
}

/** Drops all UDP packets from and to an address. TCP connections still work. */
export function dropDatagrams(network: Namespace, address: string): void {
  for (const end of ['saddr', 'daddr']) addRule(network, `ip ${end} ${address} meta l4proto udp drop`);
}
