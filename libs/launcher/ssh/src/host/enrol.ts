import { once } from 'node:events';
import type { IncomingHttpHeaders } from 'node:http2';
import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type JoinReply, joinReplySchema, natsKeySchema } from '@das/contracts';
import { type JoinedCluster, replaceKeyring } from '@das/cluster-home';
import { tryOr } from '@das/kernel';
import { replaceFile } from '@das/platform/basics';
import { z } from 'zod';
import { type Enrolment, newKeyStatus, readBody } from '../link.js';
import type { SshUplink } from './ssh-uplink.js';

/** Messages name this address. The link leads to the API whatever the address is. */
const apiUrl = 'https://first-machine';

const keysSchema = z.object({ natsSeed: z.string(), natsKey: natsKeySchema });
type Keys = z.infer<typeof keysSchema>;

/** Gets a new credential for the key of this host, which never leaves it. @throws Error if the link ends, or the disk is full. */
export async function enrol(
  uplink: SshUplink,
  home: string,
  name: string,
  facts: Omit<Enrolment, 'natsKey'>,
): Promise<JoinedCluster> {
  const folder = join(home, 'credentials');
  await mkdir(folder, { recursive: true, mode: 0o700 });
  // The name of a node contains no dot.
  const keyFile = join(folder, 'ssh.keys');
  const text = await readFile(keyFile, 'utf8').catch(() => '');
  let keys = tryOr(() => keysSchema.parse(JSON.parse(text)), undefined);
  let reply = keys && (await requestCredential(uplink, { ...facts, natsKey: keys.natsKey }));
  if (keys === undefined || reply === undefined) {
    keys = await createKeys(keyFile, name);
    reply = await requestCredential(uplink, { ...facts, natsKey: keys.natsKey });
  }
  if (reply === undefined) throw new Error('the cluster has refused its key');
  const { credential, brokerUrl, gossip } = reply;
  const { label: gossipLabel, ...ring } = gossip;
  await Promise.all([
    replaceFile(join(folder, `${name}.json`), JSON.stringify({ ...credential, natsSeed: keys.natsSeed })),
    replaceFile(join(home, 'ca.crt'), credential.ca),
    ring.keys.length > 0 && replaceKeyring(home, name, ring),
  ]);
  return { url: apiUrl, urls: [], invitation: '', name, role: 'worker', brokerUrl, gossipLabel };
}

async function createKeys(file: string, name: string): Promise<Keys> {
  const { createNodeKeys } = await import('@das/authority');
  const { natsSeed, natsKey } = await createNodeKeys(name, []);
  await replaceFile(file, JSON.stringify({ natsSeed, natsKey }));
  return { natsSeed, natsKey };
}

async function requestCredential(uplink: SshUplink, enrolment: Enrolment): Promise<JoinReply | undefined> {
  const stream = uplink.request('/enrol');
  stream.end(JSON.stringify(enrolment));
  const lost = once(stream, 'close').then(() => Promise.reject(new Error('the connection of ssh has ended')));
  lost.catch(() => undefined);
  const [headers] = (await Promise.race([once(stream, 'response'), lost])) as [IncomingHttpHeaders];
  if (Number(headers[':status']) !== newKeyStatus) return readBody(stream, joinReplySchema);
  stream.resume();
  return undefined;
}
