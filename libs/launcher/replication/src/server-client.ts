import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import type { ServerMember, ServerRecord } from '@das/contracts';
import { getErrorMessage, succeeds } from '@das/kernel';
import { startHttpRequest } from '@das/platform/basics';
import { type ServerFiles, listAddresses, listServerFiles, serverPorts } from '@das/embedded-servers';
import { z } from 'zod';
import type { DatabaseMember, EtcdMember } from './core/server-plan.js';
import { formatUrl } from './configuration.js';

const replyMs = 3_000;
const switchoverMs = 15_000;

const membersSchema = z.object({
  members: z.array(
    z.object({
      ID: z.string(),
      name: z.string().default(''),
      peerURLs: z.tuple([z.url()]),
      isLearner: z.boolean().default(false),
    }),
  ),
});
const databasesSchema = z.object({
  members: z.array(
    z.object({ name: z.string(), role: z.string(), state: z.string().catch(''), lag: z.number().catch(0) }),
  ),
});

/** A read of any key shows whether etcd has a majority. */
const probeKey = Buffer.from('/das').toString('base64');

/** Two of the three server machines are away. */
export class NoMajorityError extends Error {}

/** The content of etcd, as a majority of the machines has confirmed it. */
export interface EtcdView {
  /** The machine that has replied. It has a vote. */
  readonly source: string;
  readonly members: readonly EtcdMember[];
}

/** Sends requests to etcd and Patroni, with the certificate of this machine. Each method throws an Error with the reason if it fails. */
export class ServerClient {
  private constructor(private readonly tls: Readonly<Record<'ca' | 'cert' | 'key', string>>) {}

  static async open({ ca, certificate, key }: ServerFiles): Promise<ServerClient> {
    const read = (file: string) => readFile(file, 'utf8');
    return new ServerClient({ ca: await read(ca), cert: await read(certificate), key: await read(key) });
  }

  /** Asks the machines in order, until one of them is part of a majority. */
  async readEtcd(addresses: readonly string[]): Promise<EtcdView> {
    const reasons = [];
    for (const source of addresses) {
      try {
        // Only a majority confirms this read. After it, the list of members is current too.
        await this.#askEtcd(source, 'kv/range', { key: probeKey });
        const { members } = membersSchema.parse(await this.#askEtcd(source, 'cluster/member/list', {}));
        return { source, members: members.map(toMember) };
      } catch (thrown) {
        reasons.push(`${source}: ${getErrorMessage(thrown)}`);
      }
    }
    throw new NoMajorityError(`no majority of the server machines replies (${reasons.join('; ')})`);
  }

  async addLearner({ source }: EtcdView, address: string): Promise<void> {
    const peerURLs = [formatUrl(address, serverPorts.etcdPeers)];
    await this.#askEtcd(source, 'cluster/member/add', { peerURLs, isLearner: true });
  }

  /** etcd itself promotes a learner that has just stopped. With two votes, the cluster would then have no majority. */
  async promote({ source }: EtcdView, { id, address }: EtcdMember): Promise<void> {
    await this.#askEtcd(address, 'maintenance/status', {});
    await this.#askEtcd(source, 'cluster/member/promote', { ID: id });
  }

  async remove({ source }: EtcdView, { id }: EtcdMember): Promise<void> {
    await this.#askEtcd(source, 'cluster/member/remove', { ID: id });
  }

  /** Returns whether the database of a machine is the primary, or whether its Patroni runs at all. Never throws. */
  check(address: string, state: 'primary' | 'liveness'): Promise<boolean> {
    return succeeds(this.#askPatroni(address, 'GET', state));
  }

  /** Returns whether one of these machines has the primary. Never throws. */
  async hasPrimary(members: readonly ServerMember[]): Promise<boolean> {
    return (await Promise.all(members.map(({ address }) => this.check(address, 'primary')))).includes(true);
  }

  async listDatabases(address: string): Promise<DatabaseMember[]> {
    return databasesSchema.parse(JSON.parse(await this.#askPatroni(address, 'GET', 'cluster'))).members;
  }

  /** Lets Patroni delete a standby and copy the primary again. Patroni refuses this without a primary. */
  async copyAgain(address: string): Promise<void> {
    await this.#askPatroni(address, 'POST', 'reinitialize', {});
  }

  /** Changes the settings that all machines share. */
  async changeSettings(address: string, settings: object): Promise<void> {
    await this.#askPatroni(address, 'PATCH', 'config', settings);
  }

  /** Lets Patroni choose and promote another primary. Returns its report. */
  switchOver(address: string, leader: string): Promise<string> {
    return this.#send(`${formatUrl(address, serverPorts.patroni)}/switchover`, 'POST', { leader }, switchoverMs);
  }

  async #askEtcd(address: string, path: string, body: object): Promise<unknown> {
    return JSON.parse(await this.#send(`${formatUrl(address, serverPorts.etcd)}/v3/${path}`, 'POST', body));
  }

  #askPatroni(address: string, method: string, path: string, body?: object): Promise<string> {
    return this.#send(`${formatUrl(address, serverPorts.patroni)}/${path}`, method, body);
  }

  async #send(url: string, method: string, body: object | undefined, withinMs = replyMs): Promise<string> {
    const request = startHttpRequest(url, { ...this.tls, method, signal: AbortSignal.timeout(withinMs) });
    // An error after the headers also ends the reading of the body.
    request.on('error', () => undefined).end(body && JSON.stringify(body));
    const [response] = (await once(request, 'response')) as [IncomingMessage];
    const reply = await text(response);
    if (response.statusCode === 200) return reply;
    throw new Error(/"message":"([^"]+)"/.exec(reply)?.[1] ?? reply.trim().slice(0, 200));
  }
}

function toMember({ ID, name, peerURLs, isLearner }: z.infer<typeof membersSchema>['members'][number]): EtcdMember {
  return { id: ID, name, address: new URL(peerURLs[0]).hostname.replace(/^\[|\]$/g, ''), isLearner };
}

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
