import type { NodeChoice, NodeView, Submission } from '@das/contracts';
import type { NodeId } from '@das/kernel';
import { listRunners } from './node-checks.js';

/** A loopback host, alone or in a URL, a list or a connection string. A match only causes a note, so it need not be exact. */
const loopbackHost = /(?:^|\/\/|[@=,;\s"'(])(?:localhost|127(?:\.\d{1,3}){3}|\[::1\]|::1(?!:))(?:$|[:/?#,;&\s"')])/i;

/**
 * Returns a note if variables of a sandbox job name localhost, and other machines can run the job. The note has no value, because it is
 * stored without encryption. Asks for the nodes of this machine only if there is such a variable.
 */
export async function describeLoopbackVariables(
  submission: NodeChoice & Pick<Submission, 'env'>,
  nodes: readonly NodeView[],
  readNeighbours: () => Promise<ReadonlySet<NodeId>>,
): Promise<string[]> {
  const names = Object.entries(submission.env ?? {}).flatMap(([name, value]) =>
    loopbackHost.test(value ?? '') ? name : [],
  );
  const neighbours = names.length === 0 ? undefined : await readNeighbours().catch(() => undefined);
  if (neighbours === undefined || listRunners(submission, nodes).every((name) => neighbours.has(name))) return [];
  return [
    `${names.join(', ')}: the value names localhost, which in a sandbox is whichever machine of the cluster runs the code; use a host name that all machines reach`,
  ];
}
