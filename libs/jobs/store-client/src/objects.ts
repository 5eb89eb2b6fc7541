import { locatePages, type PageAddress, type ReplyOf, type RequestOf, type readBlob } from '@das/contracts';
import type { ServiceBus, TypedReply } from '@das/messaging';

type AskBlob = (request: RequestOf<typeof readBlob>) => Promise<TypedReply<ReplyOf<typeof readBlob>>>;

/** Reads the stored code of a script, chunk by chunk. Does not check the digest. Returns undefined if the code is not stored. */
export async function readCode(digest: string, ask: AskBlob): Promise<Buffer | undefined> {
  const pages: Uint8Array[] = [];
  for (let chunk = 0, chunks = 1; chunk < chunks; chunk += 1) {
    const { body, raw } = await ask({ digest, chunk });
    if (!body.found) return undefined;
    chunks = body.chunks;
    pages.push(raw);
  }
  return Buffer.concat(pages);
}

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
