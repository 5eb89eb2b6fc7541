import { Fault, type RegisteredNode } from '@das/contracts';

/** Returns the fault for a name that belongs to another node. */
export const createNameTakenFault = (name: string): Fault =>
  new Fault('NODE_NAME_TAKEN', `the cluster already has a node ${name}, which has another key or role`, {
    hint: `choose another --name, or run das node remove ${name} first`,
  });

/** Checks that a node with the authority can take the name of `holder`. @throws Fault NODE_NAME_TAKEN. */
export function checkRegistration(holder: RegisteredNode | undefined): void {
  if (holder !== undefined && holder.role !== 'authority') throw createNameTakenFault(holder.name);
}
