import { Fault, workspaceKeyHeader, workspaceKeySchema } from '@das/contracts';
import type { Request } from 'express';
import { sha256Hex } from '../code/scripts.service.js';

/**
 * Returns the ID of the workspace whose key a request presents. The key does not leave this function, so nothing can store or log it.
 * @throws Fault REQUEST_INVALID, which does not repeat the header.
 */
export function readWorkspaceId(request: Request): string | undefined {
  const key = request.get(workspaceKeyHeader);
  if (key === undefined) return undefined;
  if (workspaceKeySchema.safeParse(key).success) return sha256Hex(key);
  throw new Fault('REQUEST_INVALID', `the header ${workspaceKeyHeader} is not valid`, {
    field: workspaceKeyHeader,
    expected: '64 hexadecimal digits in lower case',
    hint: 'omit the header to run the job in a sandbox',
  });
}
