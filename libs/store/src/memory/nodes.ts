import type { RegisteredNode } from '@das/contracts';
import { checkRemoval, decideAdmission, toInvitation } from '../ports/joining/admission.js';
import { checkRegistration } from '../ports/joining/nodes.js';
import { requireAdmin } from '../ports/token-rules.js';
import type { MemoryData, MemoryOperation } from './data.js';
import { read as readToken, revokeToken } from './tokens.js';

function findHolder(data: MemoryData, name: string): RegisteredNode | undefined {
  const row = [...data.nodes.values()].find((node) => node.name === name && !node.isRemoved);
  return row && { name: row.name, role: row.role, natsKey: row.natsKey };
}

export const registerNode: MemoryOperation<'registerNode'> = ({ data }, node) => {
  const holder = findHolder(data, node.name);
  checkRegistration(holder);
  if (holder) data.nodes.delete(holder.natsKey);
  data.nodes.set(node.natsKey, { ...node, isRemoved: false });
  return {};
};

export const findNode: MemoryOperation<'findNode'> = ({ data }, { name }) => ({ node: findHolder(data, name) });

export const admitNode: MemoryOperation<'admitNode'> = (context, { name, natsKey, hash, isTrial, isServer }) => {
  const { data, clock } = context;
  const found = toInvitation(readToken(context, { hash }));
  const facts = { invitation: found, holder: findHolder(data, name), earlier: data.nodes.get(natsKey) };
  const { invitation, isRepeated } = decideAdmission({ name, natsKey, isServer }, facts, clock.now());
  const { id, role, usesLeft } = invitation;
  if (isRepeated || isTrial) return { role };
  const row = data.tokens.get(id)!;
  data.tokens.set(id, { ...row, token: { ...row.token, usesLeft: usesLeft && usesLeft - 1, usedAt: clock.now() } });
  if (isServer && facts.holder) data.nodes.delete(facts.holder.natsKey);
  data.nodes.set(natsKey, { name, natsKey, role, invitation: id, joinedAt: clock.now(), isRemoved: false });
  return { role };
};

export const removeNode: MemoryOperation<'removeNode'> = (context, { name, proof }) => {
  requireAdmin(readToken(context, { hash: proof }));
  const all = [...context.data.nodes.values()];
  const node = all.findLast((one) => one.name === name);
  const role = checkRemoval(name, node?.role);
  node!.isRemoved = true;
  if (node!.invitation !== undefined) revokeToken(context, { proof, id: node!.invitation });
  return { role, revokedKeys: all.filter(({ isRemoved }) => isRemoved).map(({ natsKey }) => natsKey) };
};
