import { Fault, type NodePermit, type RegisteredNode, temporaryLabel } from '@das/contracts';

/** Returns the fault for a name that belongs to another node. */
export const createNameTakenFault = (name: string): Fault =>
  new Fault('NODE_NAME_TAKEN', `the cluster already has a node ${name}, which has another key or role`, {
    hint: `choose another --name, or run das node remove ${name} first`,
  });

/** Checks that a node with the authority can take the name of `holder`. @throws Fault NODE_NAME_TAKEN. */
export function checkRegistration(holder: RegisteredNode | undefined): void {
  if (holder !== undefined && holder.role !== 'authority') throw createNameTakenFault(holder.name);
}

/** The key of a temporary node is `valid` until the broker has `revoked` it, soon after the end of the node. */
export type TemporaryKey = 'valid' | 'revoked';

/** Returns whether a node that joins with this permit loses its row and its credential when it ends. */
export const isTemporary = (permit: NodePermit | undefined): boolean => permit?.labels[temporaryLabel] !== undefined;
