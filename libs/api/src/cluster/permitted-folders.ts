import { Fault, type FolderRefusal, limits } from '@das/contracts';
import type { NodeId } from '@das/kernel';

/** Number of nodes that are asked at the same time. */
const nodesAtOnce = 16;

/**
 * Checks that one of the nodes permits all folders of a job. Accepts the job if a node does not reply, because that node may permit them.
 * Nodes check the folders again before they start a worker.
 * @throws Fault NODE_NONE_FITS with the reasons of the nodes.
 */
export async function checkPermittedFolders(
  nodes: readonly NodeId[],
  ask: (node: NodeId) => Promise<FolderRefusal | undefined>,
): Promise<void> {
  const refusals: Array<FolderRefusal & { readonly node: string }> = [];
  for (let from = 0; from < nodes.length; from += nodesAtOnce) {
    const asked = nodes.slice(from, from + nodesAtOnce).map(async (node) => {
      const refusal = await ask(node).catch(() => undefined);
      return refusal && { ...refusal, node };
    });
    for (const reply of asked) {
      const refusal = await reply;
      if (refusal === undefined) return;
      refusals.push(refusal);
    }
  }
  const [first] = refusals;
  if (first === undefined) return;
  const reasons = [...new Set(refusals.map(({ message }) => message))].map((message) => {
    const names = refusals.filter((one) => one.message === message).map(({ node }) => node);
    return `on ${names.length > 3 ? `${names.length} nodes` : names.join(', ')}, ${message}`;
  });
  const message = `no node can run this job: ${reasons.join('; ')}`.slice(0, limits.messageChars);
  throw new Fault('NODE_NONE_FITS', message, { field: first.field, hint: first.hint });
}
