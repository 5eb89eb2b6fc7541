import { existsSync } from 'node:fs';
import { findSupervisor, getAuthorityFile, readServerRecord, replaceAuthority } from '@das/supervisor';
import { resolveHomes } from '../../client/endpoint.js';
import type { Context } from '../../context.js';
import { UsageError } from '../../core/parse.js';

/** `das authority rotate`: replaces the CA and the signing keys. @throws UsageError if there is no authority, or the cluster runs. */
export async function rotateAuthority(context: Context): Promise<void> {
  const { io, options, clock } = context;
  const home = resolveHomes(options, io).up;
  const file = getAuthorityFile(home, io.env);
  if (!existsSync(file))
    throw new UsageError(`there is no authority in ${file}`, {
      hint: '`das up --bind ADDRESS` creates one; --home or DAS_AUTHORITY names another place',
    });
  if (await readServerRecord(home))
    throw new UsageError('three server machines share this authority, and further secrets that would stay valid', {
      hint: 'follow "Replace all secrets" in docs/guides/cluster/replication.md',
    });
  if (await findSupervisor(home))
    throw new UsageError(`the cluster in ${home} runs with this authority`, {
      hint: 'run `das down`, this command, and `das up`; running jobs then continue',
    });
  await replaceAuthority(home, io.env, clock.now());
  await context.print({ file }, `replaced the authority in ${file}`);
  context.note('after `das up`, other machines must join again, and clients need the new ca.crt or a new token');
}
