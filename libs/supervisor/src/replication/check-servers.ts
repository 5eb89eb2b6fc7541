import type { ServerRecord } from '@das/contracts';
import { succeeds } from '@das/kernel';
import { listAddresses, listServerFiles } from '../server-record.js';
import { ServerClient } from './server-client.js';

/** Asks all server machines at once whether a majority exists, and which of them has the primary. @throws Error if a certificate is unreadable. */
export async function checkServers(
  home: string,
  record: ServerRecord,
): Promise<{ hasMajority: boolean; primary: string | undefined }> {
  const client = await ServerClient.open(listServerFiles(home));
  const reads = listAddresses(record).map((address) => client.readEtcd([address]));
  const majority = succeeds(Promise.any(reads));
  const isPrimary = await Promise.all(record.members.map(({ address }) => client.check(address, 'primary')));
  return { hasMajority: await majority, primary: record.members[isPrimary.indexOf(true)]?.name };
}
