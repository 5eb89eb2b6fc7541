import { type ClusterClient, hasCode } from '@das/api-client';
import { type JoinReply, type NodeView, api, softwareVersion, sshLabel } from '@das/contracts';
import { splitPin } from '@das/platform/basics';
import { Obstacle } from '../core/obstacles.js';
import type { Enrolment } from '../link.js';

/** The supervisor uses an invitation at once (ms). */
const invitationMs = 60_000;

/** The node that a host runs. */
export interface Applicant extends Enrolment {
  readonly name: string;
  /** The node runs only jobs that name it. */
  readonly isReserved: boolean;
}

/** Returns the node with this name, if the cluster lists it. @throws the errors of the client. */
export const findNode = async (client: ClusterClient, name: string): Promise<NodeView | undefined> =>
  (await client.call(api.listNodes, { name })).nodes.find((node) => node.name === name);

/** Returns whether the supervisor has admitted this node. */
export const isOverSsh = (node: NodeView | undefined): boolean => node?.labels?.['via'] === sshLabel.via;

/**
 * Admits the key of a host as a worker, or changes its permit. Returns undefined if the key belongs to a removed node.
 * @throws Obstacle if another machine has the name; the errors of the client.
 */
export async function admit(client: ClusterClient, applicant: Applicant): Promise<JoinReply | undefined> {
  const { name, natsKey, clock, permit, isReserved } = applicant;
  const { invitation } = await client.call(api.inviteNode, { role: 'worker', expiresMs: invitationMs });
  const request = { name, natsKey, clock, version: softwareVersion, certificateRequest: '' };
  const join = (): Promise<JoinReply> =>
    client.call(api.joinNode, {
      ...request,
      invitation: splitPin(invitation).token,
      permit: { slots: permit.slots, labels: { ...permit.labels, ...sshLabel }, isReserved },
    });
  try {
    return await join();
  } catch (thrown) {
    if (hasCode(thrown, 'NODE_REMOVED')) return undefined;
    if (!hasCode(thrown, 'NODE_NAME_TAKEN')) throw thrown;
  }
  if (!isOverSsh(await findNode(client, name)))
    throw new Obstacle(
      'unfit',
      `the cluster already has a node named ${name}, which does not use SSH`,
      `use that node, or run \`das node remove ${name}\``,
    );
  // The host has lost its key, for example with its cache.
  await client.call(api.removeNode, { node: name });
  return join();
}
