import { X509Certificate } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { type NodeCredential, nodeCredentialSchema } from '@das/contracts';
import { type JoinedCluster, readHomeRecord, updateHomeRecord } from '@das/cluster-home';
import { type Cancel, getErrorMessage, tryOr } from '@das/kernel';
import { CredentialError, replaceFile } from '@das/platform/basics';
import type { ClusterOptions } from '../cluster-options.js';
import { type Access, type Renewed, requestRenewal, toReachableUrls } from './renewal.js';

/** The broker may refuse a credential for up to this time before it expires, because clocks differ (ms). */
const marginMs = 600_000;
/** The pause between two requests for the address of a new server doubles within these limits (ms). */
const learnMs = { first: 2_000, last: 3_600_000 };

type Options = Access & Pick<ClusterOptions, 'home' | 'bind' | 'note'>;

const getHost = (url: string): string => new URL(url).hostname.replace(/^\[|\]$/g, '');

/** Keeps what the node of `das join` needs for its next start: a valid credential, and the addresses of its cluster and its machine. */
export class JoinedNode {
  #joined: JoinedCluster;
  #gossipBind: string | undefined;
  #cancelLearning: Cancel | undefined;
  /** The broker after a late renewal. The saved addresses may all be outdated then. */
  #brokerUrl: string | undefined;
  readonly #stopped = new AbortController();

  constructor(
    joined: JoinedCluster,
    private readonly options: Options,
  ) {
    this.#joined = joined;
  }

  get url(): string {
    return this.#joined.url;
  }
  get brokerUrl(): string {
    return this.#brokerUrl ?? this.#joined.brokerUrl;
  }
  /** True if the node recognizes its broker by the CA, so that it may connect to any address. */
  get verifiesBroker(): boolean {
    return this.#readCredential()?.natsJwt !== undefined;
  }
  get nodeEnv(): Record<string, string> {
    return { DAS_JOINED_URLS: this.#urls.join(','), ...(this.#gossipBind && { DAS_GOSSIP_BIND: this.#gossipBind }) };
  }

  /** Returns the address of this machine on the way to the cluster. Without `--bind`, only gossip listens on it, which is encrypted. */
  readonly findGossipBind = async (): Promise<string | undefined> => {
    const { bind, via, env } = this.options;
    if (bind !== undefined || via || env['DAS_GOSSIP_BIND'] || env['DAS_GOSSIP_NETWORK'] === 'bus') return undefined;
    return findLocalAddress(getHost(this.url), Number(new URL(this.url).port || 443));
  };

  /** Returns whether the credential has expired, or is about to. A refusal by the broker is not final then. */
  readonly needsRenewal = (): boolean => {
    const { issuedAt = 0, expiresAt = Infinity } = this.#readCredential() ?? {};
    return this.options.clock.now() >= expiresAt - Math.min(marginMs, (expiresAt - issuedAt) / 3);
  };

  /** Call it before each start of the node. @throws CredentialError if the node was removed; StartError if it cannot renew now. */
  readonly prepare = async (): Promise<void> => {
    // `das join URL` changes the record while this supervisor runs.
    const saved = (await readHomeRecord(this.options.home)).joined ?? this.#joined;
    if (saved.brokerUrl !== this.#joined.brokerUrl) this.#brokerUrl = undefined;
    this.#joined = saved;
    this.#gossipBind = (await this.findGossipBind()) ?? this.#gossipBind;
    const current = this.#readCredential();
    if (current === undefined) return;
    const request = await this.#requestMissingHosts(current);
    if (this.needsRenewal()) await this.#renew(current, request);
    else if (request) await this.#renew(current, request).catch((thrown: unknown) => this.#noteOldHosts(thrown));
  };

  /** Saves `url` as the new address of the cluster, if it lists this node. @throws like {@link prepare}; nothing has changed then. */
  async move(url: string): Promise<void> {
    const current = this.#readCredential();
    if (current === undefined) throw new CredentialError(`the credential of ${this.#joined.name} is damaged`);
    const { brokerUrl, urls } = await requestRenewal(current, [url], this.options);
    await this.#save({ url, urls, brokerUrl: this.#toReachable(brokerUrl, url) });
  }

  /** Asks for the REST addresses of server machines until each of `brokers` (host:port) has one. A late renewal needs them. */
  learnServers(brokers: readonly string[], pauseMs = learnMs.first): void {
    this.#cancelLearning?.();
    const known = this.#urls.map(getHost);
    const isComplete = brokers.length < 2 || brokers.every((broker) => known.includes(getHost(`tls://${broker}`)));
    // A broker of the user runs on other machines than the API.
    const hasServers = this.brokerUrl.split(',').some((url) => known.includes(getHost(url)));
    if (isComplete || !hasServers || this.#stopped.signal.aborted) return;
    this.#cancelLearning = this.options.clock.callAfter(pauseMs, () => {
      void this.#learn()
        .catch(() => undefined)
        .then(() => this.learnServers(brokers, Math.min(2 * pauseMs, learnMs.last)));
    });
  }

  stop(): void {
    this.#cancelLearning?.();
    this.#stopped.abort();
  }

  get #urls(): string[] {
    return [...new Set([this.url, ...(this.#joined.urls ?? [])])];
  }
  get #file(): string {
    return join(this.options.home, 'credentials', `${this.#joined.name}.json`);
  }

  /** The node itself reports a damaged file. */
  #readCredential(): NodeCredential | undefined {
    return tryOr(() => nodeCredentialSchema.parse(JSON.parse(readFileSync(this.#file, 'utf8'))), undefined);
  }

  #request(current: NodeCredential, certificateRequest?: string): Promise<Renewed> {
    return requestRenewal(current, this.#urls, { ...this.options, signal: this.#stopped.signal }, certificateRequest);
  }

  async #learn(): Promise<void> {
    const current = this.#readCredential();
    if (current) await this.#save({ urls: (await this.#request(current)).urls });
  }

  async #renew(current: NodeCredential, certificateRequest: string | undefined): Promise<void> {
    const { credential, brokerUrl, urls } = await this.#request(current, certificateRequest);
    await replaceFile(this.#file, JSON.stringify(credential));
    await this.#save({ urls });
    this.#brokerUrl = this.#toReachable(brokerUrl, this.url);
    this.options.note?.(`renewed the credential of ${current.name}`);
  }

  #toReachable(brokerUrl: string, url: string): string {
    return this.options.via ? brokerUrl : toReachableUrls(brokerUrl, url);
  }

  async #save(changes: Partial<JoinedCluster>): Promise<void> {
    const { home } = this.options;
    this.#joined = { ...this.#joined, ...changes };
    await updateHomeRecord(home, { joined: { ...this.#joined, ...(await readHomeRecord(home)).joined, ...changes } });
  }

  /** Returns a certificate request if a control node has an address or a name that its certificate lacks. */
  async #requestMissingHosts({ name, tls }: NodeCredential): Promise<string | undefined> {
    const { bind, env } = this.options;
    if (tls === undefined || bind === undefined) return undefined;
    const { createNodeKeys, listOwnHosts } = await import('@das/authority');
    const hosts = await listOwnHosts(bind, env['DAS_TLS_NAMES']?.split(',') ?? []);
    const certificate = new X509Certificate(tls.certificate);
    if (hosts.every((host) => (isIP(host) ? certificate.checkIP(host) : certificate.checkHost(host)))) return undefined;
    return (await createNodeKeys(name, hosts, { tlsKey: tls.key })).certificateRequest;
  }

  #noteOldHosts(thrown: unknown): void {
    if (thrown instanceof CredentialError) throw thrown;
    this.options.note?.(`the certificate lacks a new address until the next start: ${getErrorMessage(thrown)}`);
  }
}

/**
 * Returns the address of this machine at which a host can reach it. To find the address, connects a UDP socket to the host. This selects a
 * route, but sends no packets. Returns undefined if there is no route to the host.
 */
export async function findLocalAddress(host: string, port: number): Promise<string | undefined> {
  const found = await lookup(host).catch(() => undefined);
  if (found === undefined) return undefined;
  const socket = createSocket(found.family === 6 ? 'udp6' : 'udp4');
  try {
    socket.connect(port, found.address);
    await once(socket, 'connect');
    return socket.address().address;
  } catch {
    return undefined;
  } finally {
    socket.close();
  }
}
