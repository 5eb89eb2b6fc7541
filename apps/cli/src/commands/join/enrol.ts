import { mkdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { hasCode } from '@das/api-client';
import {
  type JoinReply,
  type NodeCredential,
  type NodePermit,
  nodeCredentialSchema,
  temporaryLabel,
} from '@das/contracts';
import { type JoinedCluster, readHomeCa, readHomeRecord, replaceKeyring, updateHomeRecord } from '@das/cluster-home';
import { getErrorMessage } from '@das/kernel';
import { CredentialError, computePin, createId, getHostName, replaceFile } from '@das/platform/basics';
import { toReachableUrls } from '@das/supervisor';
import { z } from 'zod';
import type { Context } from '../../context.js';
import { UsageError } from '../../core/parse.js';
import type { StartOptions } from '../up/up-options.js';
import { type Invitation, inviteHint } from './invitation.js';
import { requestCredential } from './request-credential.js';

/** The name and the keys of a node that is not admitted yet. They are saved first, so that a lost reply does not use up the invitation. */
const candidateSchema = z.object({
  name: z.string(),
  natsSeed: z.string(),
  natsKey: z.string(),
  tlsKey: z.string(),
  certificateRequest: z.string(),
});
type Candidate = z.infer<typeof candidateSchema>;

const getFile = (home: string, name: string): string => join(home, 'credentials', `${name}.json`);
/** The name of a node contains no dot. */
const candidateName = 'next.keys';

const readJson = <T>(file: string, schema: z.ZodType<T>): Promise<T | undefined> =>
  readFile(file, 'utf8')
    .then((text) => schema.parse(JSON.parse(text)))
    .catch(() => undefined);

/** Returns the credential of the node that has joined in this home, or undefined if it is missing or damaged. */
export const readCredential = (home: string, name: string): Promise<NodeCredential | undefined> =>
  readJson(getFile(home, name), nodeCredentialSchema);

/** Returns the cluster that the home has joined. @throws UsageError if it has joined no cluster; CredentialError if the credential is missing. */
export async function readJoinedCluster({ options }: Context<StartOptions>, home: string): Promise<JoinedCluster> {
  const { joined } = await readHomeRecord(home);
  if (joined === undefined) throw new UsageError('this machine has not joined a cluster', { hint: inviteHint });
  if (options.name !== undefined && options.name !== joined.name)
    throw new UsageError(`the credential of this machine is for the name ${joined.name}`, {
      hint: `omit --name, or ${inviteHint}`,
    });
  if (await readCredential(home, joined.name)) return joined;
  throw new CredentialError(`the credential of ${joined.name} is missing or damaged`, { hint: inviteHint });
}

/**
 * Joins with the invitation. A container reads its file at each start, when the invitation in it may have expired. So if the cluster
 * refuses the invitation of a file, a home that is already a member keeps its credential.
 */
export async function enrolOrReuseCredential(
  context: Context<StartOptions>,
  home: string,
  invitation: Invitation,
  permit: NodePermit,
): Promise<JoinedCluster> {
  try {
    return await enrol(context, home, invitation, permit);
  } catch (thrown) {
    const isRefused = hasCode(thrown, 'INVITATION_INVALID') && context.options.invitationFile !== undefined;
    if (!isRefused || !(await hasCa(home, invitation))) throw thrown;
    context.note(`${getErrorMessage(thrown)}, so this machine uses its earlier credential`);
    return readJoinedCluster(context, home);
  }
}

/** Exchanges the invitation for a credential, and saves it in the home. A home that has used this invitation keeps its credential. */
async function enrol(
  context: Context<StartOptions>,
  home: string,
  invitation: Invitation,
  permit: NodePermit,
): Promise<JoinedCluster> {
  const { joined: last } = await readHomeRecord(home);
  const saved = await readJson(getFile(home, candidateName), candidateSchema);
  const name = context.options.name ?? saved?.name ?? last?.name ?? getHostName();
  const old = await readCredential(home, name);
  // A temporary node has lost its credential at its last stop.
  const isValid = old && !(temporaryLabel in permit.labels);
  if (last?.invitation === invitation.id && last.name === name && isValid) return last;
  // The cluster recognizes a node by its key. So a node that keeps its key can keep its name.
  let candidate = saved?.name === name ? saved : await createCandidate(context, home, name, old?.natsSeed);
  const request = async (next = candidate) => requestCredential(context, invitation, (candidate = next), permit);
  const reply = await request()
    .catch(async (thrown: unknown) => {
      if (!hasCode(thrown, 'NODE_REMOVED')) throw thrown;
      return request(await createCandidate(context, home, name));
    })
    .catch(async (thrown: unknown) => {
      // If the node has kept its key, the name is its own, and the cluster refuses only another role.
      const isOwnName = candidate.natsSeed === old?.natsSeed && (await hasCa(home, invitation));
      if (!hasCode(thrown, 'NODE_NAME_TAKEN') || context.options.name !== undefined || isOwnName) throw thrown;
      const next = await createCandidate(context, home, createUniqueName());
      context.note(`the cluster already has a node ${name}, so this one joins as ${next.name}`);
      return request(next);
    });
  return saveMembership(context, home, invitation, candidate, reply);
}

/** Returns whether the home has the CA of the invitation. */
async function hasCa(home: string, { pin }: Invitation): Promise<boolean> {
  const ca = await readHomeCa(home);
  return ca !== undefined && computePin(ca) === pin;
}

async function saveMembership(
  context: Context<StartOptions>,
  home: string,
  invitation: Invitation,
  candidate: Candidate,
  reply: JoinReply,
): Promise<JoinedCluster> {
  const { name } = candidate;
  const { toNodeCredential } = await import('@das/authority');
  const issued = reply.credential;
  await replaceFile(getFile(home, name), JSON.stringify(toNodeCredential(issued, candidate)));
  await replaceFile(join(home, 'ca.crt'), issued.ca);
  const { label: gossipLabel, ...ring } = reply.gossip;
  if (ring.keys.length > 0) await replaceKeyring(home, name, ring);
  const { url, id } = invitation;
  const brokerUrl = context.options.via === undefined ? toReachableUrls(reply.brokerUrl, url) : reply.brokerUrl;
  const joined = { url, urls: reply.urls, invitation: id, name, role: issued.role, brokerUrl, gossipLabel };
  await updateHomeRecord(home, { joined });
  await rm(getFile(home, candidateName));
  return joined;
}

/** Runs `work` with a name and a key that stay the same until it has succeeded. */
export async function withCandidate(
  context: Context<StartOptions>,
  home: string,
  work: (candidate: Candidate) => Promise<void>,
): Promise<void> {
  const saved = await readJson(getFile(home, candidateName), candidateSchema);
  // A server may take the name of another server, so two machines with the same host name need different names.
  const name = context.options.name ?? saved?.name ?? createUniqueName();
  await work(saved?.name === name ? saved : await createCandidate(context, home, name));
  await rm(getFile(home, candidateName));
}

async function createCandidate(
  { options, io }: Context<StartOptions>,
  home: string,
  name: string,
  natsSeed?: string,
): Promise<Candidate> {
  const { createNodeKeys, listOwnHosts } = await import('@das/authority');
  const hosts = await listOwnHosts(options.bind ?? '127.0.0.1', io.env['DAS_TLS_NAMES']?.split(',') ?? []);
  const candidate: Candidate = { name, ...(await createNodeKeys(name, hosts, { natsSeed })) };
  await mkdir(join(home, 'credentials'), { recursive: true, mode: 0o700 });
  await replaceFile(getFile(home, candidateName), JSON.stringify(candidate));
  return candidate;
}

const createUniqueName = (): string => `${getHostName()}-${createId().slice(0, 6)}`;
