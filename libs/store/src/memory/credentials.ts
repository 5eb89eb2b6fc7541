import { revokedKeptMs } from '@das/contracts';
import type { MemoryOperation } from './data.js';

export const revokeCredential: MemoryOperation<'revokeCredential'> = ({ data, clock }, { id, request, until }) => {
  for (const [old, row] of data.revoked) if (row.until < clock.now() - revokedKeptMs) data.revoked.delete(old);
  const row = data.revoked.get(id) ?? { request, until };
  data.revoked.set(id, row);
  return { isFirst: row.request === request };
};

export const checkCredential: MemoryOperation<'checkCredential'> = ({ data }, { id }) => ({
  isRevoked: data.revoked.has(id),
});
