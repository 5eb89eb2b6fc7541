import {
  Fault,
  temporaryLabel,
  type NodePermit,
  type RegisteredNode,
  type RequestOf,
  type TokenRecord,
  type admitNode,
} from '@das/contracts';

/** Returns the fault for a name that belongs to another node. */
export const createNameTakenFault = (name: string): Fault =>
  new Fault('NODE_NAME_TAKEN', `the cluster already has a node ${name}, which has another key or role`, {
    hint: `choose another --name, or run das node remove ${name} first`,
  });

/** Checks that a node with the authority can take the name of `holder`. @throws Fault NODE_NAME_TAKEN. */
export function checkRegistration(holder: RegisteredNode | undefined): void {
  if (holder !== undefined && holder.role !== 'authority') throw createNameTakenFault(holder.name);
}

/** Returns whether a node that joins with this permit loses its row and its credential when it ends. */
export const isTemporary = (permit: NodePermit | undefined): boolean => permit?.labels[temporaryLabel] !== undefined;

/** Time for which a node can repeat its request without another use of the invitation (ms). */
const repeatMs = 600_000;

/** A token with the scope `join`. Times are in ms since 1970. */
export interface StoredInvitation {
  readonly id: string;
  /** `authority` admits a server machine. */
  readonly role: RegisteredNode['role'];
  /** Undefined if any number of machines can join. */
  readonly usesLeft?: number | undefined;
  readonly expiresAt?: number | undefined;
  readonly isRevoked: boolean;
}

/** The facts that decide whether a node joins. */
export interface AdmissionFacts {
  readonly invitation: StoredInvitation | undefined;
  /** The node that has the wanted name. */
  readonly holder: RegisteredNode | undefined;
  /** The earlier admission of the same key. */
  readonly earlier:
    | {
        readonly name: string;
        readonly invitation?: string | undefined;
        readonly joinedAt?: number | undefined;
        readonly isRemoved: boolean;
      }
    | undefined;
}

/** Returns undefined unless the token is an invitation. */
export function toInvitation(token: TokenRecord | undefined): StoredInvitation | undefined {
  const role = token?.nodeRole;
  if (!token?.scopes.includes('join') || role === undefined) return undefined;
  return {
    id: token.id,
    role,
    usesLeft: token.usesLeft,
    expiresAt: token.expiresAt,
    isRevoked: token.state === 'revoked',
  };
}

/** Returns the role of the newest node with this name. @throws Fault NODE_NOT_FOUND. */
export function checkRemoval(name: string, role: RegisteredNode['role'] | undefined): RegisteredNode['role'] {
  if (role !== undefined) return role;
  throw new Fault('NODE_NOT_FOUND', `there is no node ${name}`, { hint: 'das nodes lists the nodes' });
}

const createInvalidFault = (reason: string): Fault =>
  new Fault('INVITATION_INVALID', reason, { hint: 'run das node invite on the first machine for a new one' });

/**
 * Decides whether a node joins. A repetition changes nothing. The invitation is checked first, so a stranger learns no names.
 * @throws Fault INVITATION_INVALID, NODE_REMOVED or NODE_NAME_TAKEN.
 */
export function decideAdmission(
  { name, natsKey, isServer = false }: Pick<RequestOf<typeof admitNode>, 'name' | 'natsKey' | 'isServer'>,
  { invitation, holder, earlier }: AdmissionFacts,
  now: number,
): { readonly invitation: StoredInvitation; readonly isRepeated: boolean } {
  if (invitation === undefined) throw createInvalidFault('the cluster does not know this invitation');
  const { id, role, usesLeft, expiresAt = Infinity, isRevoked } = invitation;
  if (isRevoked) throw createInvalidFault(`the invitation ${id} was revoked`);
  if (isServer !== (role === 'authority'))
    throw new Fault('INVITATION_INVALID', `the invitation ${id} is ${isServer ? 'not' : 'only'} for a server`, {
      hint: isServer ? 'omit --server, or run das node invite --role server' : 'add --server',
    });
  const isSameNode = holder?.natsKey === natsKey && holder.role === role;
  if (isSameNode && earlier?.invitation === id && now - (earlier.joinedAt ?? 0) <= repeatMs)
    return { invitation, isRepeated: true };
  if (expiresAt <= now) throw createInvalidFault(`the invitation ${id} has expired`);
  if (usesLeft === 0) throw createInvalidFault(`the invitation ${id} is used up`);
  if (earlier?.isRemoved)
    throw new Fault('NODE_REMOVED', `this key belongs to the removed node ${earlier.name}`, {
      hint: 'create a new key',
    });
  // A server can take the name of the one that it replaces.
  const rival = isServer && holder?.role === 'authority' ? undefined : holder;
  // A public key is no secret. So it must not suffice to change the name or the role of a node.
  if ((rival ?? earlier) !== undefined && !isSameNode) throw createNameTakenFault(earlier?.name ?? name);
  return { invitation, isRepeated: false };
}
