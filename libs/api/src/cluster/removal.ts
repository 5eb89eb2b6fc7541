import { Fault, type NodeView, type ReplyOf, type expelNode, formatList, isAvailable } from '@das/contracts';

type Listed = Pick<NodeView, 'name' | 'state' | 'role' | 'invitation'>;

/** @throws Fault NODE_NOT_FOUND for a running node with the authority, because it would list itself again. */
export function checkRemovable(name: string, nodes: readonly Listed[]): void {
  if (nodes.some((node) => node.name === name && node.role === 'authority' && isAvailable(node)))
    throw new Fault('NODE_NOT_FOUND', `no node ${name} has joined with an invitation`, {
      hint: 'this node was started with das up; run das down on its machine first',
    });
}

/** Describes the access that the owner of a removed node can still have, and how to end it. `nodes` is the list before the removal. */
export function listRemainingAccess(
  { name, role, isRevoked }: ReplyOf<typeof expelNode> & { readonly name: string },
  nodes: readonly Listed[],
): string[] {
  const rotate = 'if you do not trust its machine, run das cluster rotate-keys all';
  if (role === 'authority') return [`${name} still has all secrets, and is listed again when it starts; ${rotate}`];
  const invitation = nodes.find((node) => node.name === name)?.invitation;
  const others = nodes.flatMap((node) =>
    invitation && node.invitation === invitation && node.name !== name ? node.name : [],
  );
  return [
    others.length > 0 &&
      `other nodes have joined with the same invitation (${invitation}) and keep their access: ${formatList(others)}; remove those that you do not know`,
    role === 'control' && `${name} has seen tokens, and its TLS certificate is valid until it expires; ${rotate}`,
    !isRevoked && `${name} still has the password of the broker; change it, and let the other machines join again`,
  ].filter((warning) => warning !== false);
}
