import { type RegisteredNode, takePage } from '@das/contracts';
import { addInstanceReport, deriveInstanceStates } from '../../core/instances.js';
import { checkRegistration, checkRemoval, decideAdmission, isTemporary, toInvitation } from '../../rules/admission.js';
import { requireAdmin } from '../../rules/token-rules.js';
import type { MemoryData, MemoryOperation } from './data.js';
import { read as readToken, revokeToken } from './tokens.js';

const listPresent = (data: MemoryData) => [...data.nodes.values()].filter(({ isRemoved }) => !isRemoved);

function findHolder(data: MemoryData, name: string): RegisteredNode | undefined {
  const row = listPresent(data).find((node) => node.name === name);
  return row && { name: row.name, role: row.role, natsKey: row.natsKey };
}

export const registerNode: MemoryOperation<'registerNode'> = ({ data }, node) => {
  const holder = findHolder(data, node.name);
  checkRegistration(holder);
  const earlier = data.nodes.get(node.natsKey);
  if (holder) data.nodes.delete(holder.natsKey);
  data.nodes.set(node.natsKey, { ...earlier, ...node, isRemoved: false });
  return {};
};

export const findNode: MemoryOperation<'findNode'> = ({ data }, { name }) => ({ node: findHolder(data, name) });

export const admitNode: MemoryOperation<'admitNode'> = (
  context,
  { name, natsKey, hash, permit, isDryRun, isServer },
) => {
  const { data, clock } = context;
  const found = toInvitation(readToken(context, { hash }));
  const facts = { invitation: found, holder: findHolder(data, name), earlier: data.nodes.get(natsKey) };
  const { invitation, isRepeated } = decideAdmission({ name, natsKey, isServer }, facts, clock.now());
  const { id, role, usesLeft } = invitation;
  if (isRepeated || isDryRun) return { role };
  const row = data.tokens.get(id)!;
  data.tokens.set(id, { ...row, token: { ...row.token, usesLeft: usesLeft && usesLeft - 1, usedAt: clock.now() } });
  if (isServer && facts.holder) data.nodes.delete(facts.holder.natsKey);
  const joined = { name, natsKey, role, permit, invitation: id, joinedAt: clock.now(), seenAt: clock.now() };
  data.nodes.set(natsKey, {
    ...facts.earlier,
    ...joined,
    isRemoved: false,
    temporary: isTemporary(permit) ? 'valid' : undefined,
  });
  return { role };
};

export const removeNode: MemoryOperation<'removeNode'> = (context, { name, tokenHash }) => {
  requireAdmin(readToken(context, { hash: tokenHash }));
  const all = [...context.data.nodes.values()];
  const node = all.findLast((one) => one.name === name);
  const role = checkRemoval(name, node?.role);
  const wasRemoved = node!.isRemoved && !node!.temporary;
  if (role === 'authority') context.data.nodes.delete(node!.natsKey);
  else Object.assign(node!, { isRemoved: true, temporary: undefined });
  if (node!.invitation !== undefined) revokeToken(context, { tokenHash, id: node!.invitation });
  return {
    role,
    ...(wasRemoved && { wasRemoved }),
    revokedKeys: all.filter(({ isRemoved, temporary }) => isRemoved && !temporary).map(({ natsKey }) => natsKey),
  };
};

export const reportNode: MemoryOperation<'reportNode'> = ({ data, clock }, { node, id, service, ...request }) => {
  const present = listPresent(data);
  const row = present.find(({ name }) => name === node);
  if (row === undefined) return { isListed: false };
  if (id !== undefined && present.every((other) => other.id !== id)) row.id = id;
  const report = service ? addInstanceReport(row.report, service, request.report, clock.now()) : request.report;
  Object.assign(row, { report, seenAt: clock.now(), isRemoved: row.temporary === 'valid' && report.hasLeft === true });
  return { isListed: true };
};

export const listNodeRows: MemoryOperation<'listNodeRows'> = ({ data, clock }, page) => {
  const { entries, ...position } = takePage(listPresent(data), ({ name }) => name, page);
  return { nodes: entries.map((row) => ({ ...row, ...deriveInstanceStates(row.report, clock.now()) })), ...position };
};

export const retireNodes: MemoryOperation<'retireNodes'> = (
  { data, clock },
  { silentMs = Infinity, revoked, name },
) => {
  const keys: string[] = [];
  for (const row of data.nodes.values()) {
    if (row.temporary !== 'valid') continue;
    row.isRemoved ||= clock.now() - row.seenAt! >= silentMs;
    if (revoked.includes(row.natsKey)) row.temporary = 'revoked';
    else if (row.isRemoved && (name === undefined || row.name === name)) keys.push(row.natsKey);
  }
  return { keys };
};
