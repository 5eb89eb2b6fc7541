import type { Delegates } from '../delegates.js';
import type { Memberlist } from '../memberlist.js';
import type { MemberlistOptions } from '../options.js';
import { createMemberlist } from '../nodejs/create-memberlist.js';

const running: Memberlist[] = [];

/** Stops all nodes that {@link startNode} has started. Call it after each test. */
export async function stopNodes(): Promise<void> {
  await Promise.all(running.splice(0).map((node) => node.shutdown()));
}

/** Starts a node on a free port. Its intervals are short, so that tests do not wait long for the protocol. */
export async function startNode(options: Partial<MemberlistOptions> & { name: string }, delegates: Delegates = {}) {
  const fast = { probeIntervalMs: 100, probeTimeoutMs: 40, gossipIntervalMs: 20, tcpTimeoutMs: 60_000 };
  const node = await createMemberlist({ ...fast, bindPort: 0, bindAddr: '127.0.0.1', ...options }, delegates);
  running.push(node);
  return node;
}
