import { type PageAddress, locatePages } from '@das/contracts';
import type { ServiceBus } from '@das/messaging';

/** The first page waits for this request, so it must not take long if the store is unavailable (ms). */
const timeoutMs = 2_000;

/**
 * Returns the address of a page server. Returns undefined if this node has the storage itself, or reaches only a relay.
 * @throws the faults of the bus.
 */
export async function findPageServer(
  bus: ServiceBus,
  settings: { readonly DAS_TUNNEL_FOLDER?: string | undefined },
): Promise<PageAddress | undefined> {
  if (settings.DAS_TUNNEL_FOLDER !== undefined) return undefined;
  const { node, address } = (await bus.request(locatePages, {}, { timeoutMs, once: true })).body;
  return node === bus.node ? undefined : address;
}
