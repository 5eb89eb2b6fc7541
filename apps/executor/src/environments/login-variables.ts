import { readFileSync } from 'node:fs';
import { decodeExactly } from '@das/bundles';
import type { Variables } from '@das/contracts';
import type { Env } from '@das/platform';
import { isLocalVariable, shellVariables } from '@das/remote-execution';

/**
 * Returns the variables of the login on an SSH host, as `libs/ssh/scripts/boot.sh` has saved them after `DAS_SSH_SETUP`. Those of `das`
 * and of the SSH session are omitted. Returns undefined on any other node. @throws file system errors.
 */
export function readLoginVariables({ DAS_LOGIN_FILE: file }: Env): Variables | undefined {
  if (!file) return undefined;
  const entries = decodeExactly(Buffer.from(readFileSync(file, 'ascii'), 'base64')).split('\0');
  return Object.fromEntries(
    entries.flatMap((entry) => {
      const [name, value] = entry.split(/=(.*)/s);
      return !name || value === undefined || shellVariables.has(name) || isLocalVariable(name) ? [] : [[name, value]];
    }),
  );
}
