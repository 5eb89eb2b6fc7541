import { lookup } from 'node:dns/promises';
import { networkInterfaces } from 'node:os';
import { type Cancel, type Clock, toLocalHost } from '@das/kernel';

const checkEveryMs = 2_000;

interface Options {
  readonly clock: Clock;
  /** Returns the IP address that the nodes should use. `used` is the one that they have. */
  readonly find: (used: string | undefined) => Promise<string | undefined>;
  /** Called when the machine has lost the address, and has no other one for it yet. */
  readonly onLost: (address: string) => void;
  /** Called when the nodes need a restart. It returns false to be called again later. */
  readonly onMoved: (address: string) => boolean;
  /** Called when the lost address is back. It returns false to be called again later. */
  readonly onReturned: (address: string) => boolean;
  /** True if the nodes have started without the address. It then counts as new, even if it is back at the first check. */
  readonly isMissing?: boolean;
  readonly listOwn?: () => readonly string[];
}

const listOwnAddresses = (): string[] =>
  Object.values(networkInterfaces()).flatMap((list = []) => list.map(({ address }) => address));
const isOwn = (address: string, own: readonly string[]): boolean => address.startsWith('127.') || own.includes(address);

/** Bridges for containers and tunnels stay while the network is unavailable, so they are no new address. A tunnel has no hardware address. */
const listLinkAddresses = (): string[] =>
  Object.entries(networkInterfaces())
    .flatMap(([name, list = []]) => (/^(docker|br-|virbr|lxcbr|lxdbr|podman|cni)/.test(name) ? [] : list))
    .filter(({ internal, family, mac }) => !internal && family === 'IPv4' && /[^0:]/.test(mac))
    .map(({ address }) => address);

/** Returns the IP address at which other machines reach a server that listens on `bind`. Prefers `used`, which needs no restart. */
export async function findBoundAddress(bind: string, used: string | undefined): Promise<string | undefined> {
  const resolve = async () => (await lookup(bind, { all: true }).catch(() => [])).map(({ address }) => address);
  const addresses = toLocalHost(bind) === bind ? await resolve() : listLinkAddresses();
  return addresses.find((address) => address === used && isOwn(address, listOwnAddresses())) ?? addresses[0];
}

/** Notices when this machine gets another address, for example from DHCP. It calls `find` only after a change, and while it has no address. */
export function watchAddress(options: Options): Cancel {
  const { clock, find, onLost, onMoved, onReturned, listOwn = listOwnAddresses } = options;
  let used: string | undefined;
  let settled: string | undefined;
  let isFirst = true;
  let isBusy = false;
  let isLost = false;
  let isCancelled = false;
  const check = async (): Promise<void> => {
    const own = listOwn();
    if (own.join() === settled) return;
    settled = undefined;
    const found = await find(used);
    if (isCancelled) return;
    if (isFirst && !(options.isMissing && found !== undefined && isOwn(found, own))) used = found;
    isFirst = false;
    if (found !== undefined && found !== used && isOwn(found, own)) {
      if (!onMoved(found)) return;
      used = found;
    } else if (isLost && isOwn(used!, own) && !onReturned(used!)) return;
    // A name often gets its address later than the machine, so the search continues while the address is unknown or lost.
    if (used === undefined) return;
    if (isOwn(used, own)) settled = own.join();
    else if (!isLost) onLost(used);
    isLost = settled === undefined;
  };
  const checkOnce = (): void => {
    if (isBusy) return;
    isBusy = true;
    // Some sandboxes do not list their interfaces.
    void check()
      .catch(() => undefined)
      .finally(() => (isBusy = false));
  };
  checkOnce();
  const cancel = clock.callEvery(checkEveryMs, checkOnce);
  return () => ((isCancelled = true), cancel());
}
