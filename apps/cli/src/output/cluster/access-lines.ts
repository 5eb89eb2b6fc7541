import type { ClusterClient } from '@das/api-client';
import { type ReplyOf, api } from '@das/contracts';

/** The user of a token, and the node that has accepted it. */
export type Caller = Pick<ReplyOf<typeof api.getSession>, 'user' | 'scopes'> & { readonly url: string };

/** Asks the cluster who the caller is. @throws the errors of the client. */
export async function readCaller(client: ClusterClient, signal?: AbortSignal): Promise<Caller> {
  const { user, scopes } = await client.call(api.getSession, {}, signal && { signal });
  return { user, scopes, url: client.current };
}

export const formatCaller = ({ user, scopes, url }: Caller): string =>
  `${user} at ${url}, with the scopes ${scopes.join(', ')}`;

/** Each command with which a user trusts machines prints these lines (ADR 29). */
export const trustLines = [
  'the machines of this cluster get your software, its settings, your variables, and what all users can read outside your home',
  'they can change your project, and so run code as you; for machines that you do not trust, use das run --sandbox',
] as const;
