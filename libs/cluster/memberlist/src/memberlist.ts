import { formatAddress, parseIp } from './core/address.js';
import { noBytes } from './core/codec/bytes.js';
import type { Keyring } from './core/codec/keyring.js';
import type { Cipher } from './core/codec/cipher.js';
import { parseJoinAddress } from './core/join-address.js';
import { limits } from './core/limits.js';
import { isPresent } from './core/member-table.js';
import type { Address, Member, Rng } from './core/types.js';
import type { Delegates } from './delegates.js';
import { type Done, Engine } from './engine/engine.js';
import { MemberlistError, type MemberlistErrorCode } from './errors.js';
import { createListener, createHooks } from './create-hooks.js';
import { type MemberlistOptions, resolveOptions } from './options.js';
import type { Clock } from './ports/clock.js';
import type { Resolver, Transport } from './ports/transport.js';

/** The environment of a node. `createMemberlist` provides the network and the clock of this host. */
export interface MemberlistPorts {
  readonly transport: Transport;
  readonly clock: Clock;
  readonly cipher: Cipher;
  readonly resolver: Resolver;
  readonly rng: Rng;
}

/** A node of a cluster. It runs from its creation until {@link shutdown}. */
export class Memberlist {
  readonly #engine: Engine;
  readonly #bindPort: number;
  #isClosed = false;
  #closing: Promise<void> | undefined;

  /** @throws MemberlistError CONFIG_INVALID, META_TOO_LARGE. The caller must then close the transport. */
  constructor(
    private readonly options: MemberlistOptions,
    private readonly ports: MemberlistPorts,
    private readonly delegates: Delegates = {},
  ) {
    const { config, wire } = resolveOptions(options, ports.cipher);
    this.keyring = wire.keyring;
    this.#bindPort = config.bindPort === 0 ? ports.transport.address.port : config.bindPort;
    const listener = createListener(delegates);
    this.#engine = new Engine({ config, wire, hooks: createHooks(delegates), ...ports, listener });
    this.#engine.start(this.#readMeta());
  }

  /** The keys in use. Changes take effect immediately for sent and received messages. */
  readonly keyring: Keyring;

  /** Members that are alive or suspect, including this node. */
  get members(): readonly Member[] {
    return this.#engine.node.table.all.filter(isPresent);
  }

  /** All known members, including dead and left ones until they are removed. */
  get known(): readonly Member[] {
    return this.#engine.node.table.all;
  }

  /**
   * The entry of this node in its member list. @throws MemberlistError CLOSED if there is none, because `aliveProblem` or `cidrsAllowed`
   * rejected this node
   */
  get self(): Member {
    const own = this.#engine.node.table.get(this.options.name);
    if (own === undefined) throw new MemberlistError('CLOSED', 'the node was rejected by its own configuration');
    return own;
  }

  /** Health score of this node (Lifeguard). 0 is healthy. With a higher score, this node waits longer for replies to its probes. */
  get healthScore(): number {
    return this.#engine.node.awareness.score;
  }

  /**
   * Joins the clusters of the nodes at these addresses, `[name/]host[:port]`. One address of each cluster is enough.
   * @returns the number of nodes that replied
   * @throws MemberlistError JOIN_FAILED with each problem, if no node replied
   */
  async join(addresses: readonly string[]): Promise<number> {
    const problems: string[] = [];
    let joined = 0;
    for (const text of addresses) {
      for (const result of await this.#joinOne(text)) {
        if (result === undefined) joined++;
        else problems.push(`${text}: ${result}`);
      }
    }
    if (joined === 0)
      throw new MemberlistError('JOIN_FAILED', `could not join: ${problems.join('; ') || 'no address'}`);
    return joined;
  }

  /**
   * Announces that this node leaves, and waits until the message has been sent often enough. The node still replies to messages, so call
   * {@link shutdown} afterwards.
   * @param timeoutMs 0 waits without limit
   * @throws MemberlistError CLOSED; BROADCAST_TIMEOUT if sending takes longer than `timeoutMs`. The node has then left, but some members
   * may not know it.
   */
  leave(timeoutMs: number): Promise<void> {
    return this.#withTimeout(timeoutMs, 'BROADCAST_TIMEOUT', (done) => this.#engine.leave(done));
  }

  /**
   * Calls the delegate `nodeMeta`, and broadcasts the attributes that it returns. After {@link leave}, nothing is sent, and the promise
   * resolves immediately.
   * @param timeoutMs 0 waits without limit
   * @throws MemberlistError META_TOO_LARGE, CLOSED; BROADCAST_TIMEOUT if sending takes longer than `timeoutMs`. The node then continues to
   * send the attributes.
   */
  async update(timeoutMs: number): Promise<void> {
    const meta = this.#readMeta();
    await this.#withTimeout(timeoutMs, 'BROADCAST_TIMEOUT', (done) => this.#engine.update(meta, done));
  }

  /** Returns the round-trip time of one direct probe, in ms. @throws MemberlistError NO_PING_RESPONSE, UNKNOWN_MEMBER, CLOSED */
  async ping(name: string): Promise<number> {
    if (this.#isClosed) throw createClosedError();
    const member = this.#requireMember(name);
    const rttMs = await new Promise<number | undefined>((resolve) => this.#engine.ping(member, name, resolve));
    if (rttMs === undefined) throw this.#createError('NO_PING_RESPONSE', `no ping response from ${name}`);
    return rttMs;
  }

  /** Sends a user message in one datagram, which may be lost. @throws MemberlistError UNKNOWN_MEMBER */
  sendBestEffort(name: string, payload: Uint8Array): void {
    this.#engine.sendPacket(this.#requireMember(name), payload);
  }

  /** Sends a user message over TCP. @throws MemberlistError UNKNOWN_MEMBER, SEND_FAILED, CLOSED */
  async sendReliable(name: string, payload: Uint8Array): Promise<void> {
    const member = this.#requireMember(name);
    await this.#withTimeout(0, 'SEND_FAILED', (done) => this.#engine.sendStream(member, payload, done));
  }

  /** Sends a user message in one datagram to any address. */
  sendToAddress(to: Address, payload: Uint8Array): void {
    this.#engine.sendPacket(to, payload);
  }

  /** Stops without notifying other nodes. Resolves when the ports are free. Idempotent. */
  shutdown(): Promise<void> {
    this.#isClosed = true;
    this.#engine.close();
    this.#closing ??= this.ports.transport.close();
    return this.#closing;
  }

  async #joinOne(text: string): Promise<(string | undefined)[]> {
    const parsed = parseJoinAddress(text, this.#bindPort);
    if (!parsed.ok) return [parsed.problem];
    const { name, host, port } = parsed.value;
    if (name === '' && this.options.requireNodeNames === true) return ['a node name is required: name/host:port'];
    const literal = parseIp(host);
    try {
      const addrs = literal === undefined ? await this.ports.resolver.resolve(host) : [literal];
      if (addrs.length === 0) return [`${host} has no address`];
      return await Promise.all(addrs.map((addr) => this.#pushPull({ addr, port })));
    } catch (error) {
      return [error instanceof Error ? error.message : String(error)];
    }
  }

  #pushPull(to: Address): Promise<string | undefined> {
    if (this.#isClosed) return Promise.resolve('the node was closed');
    return new Promise((resolve) => {
      this.#engine.pushPull(to, true, (problem) => resolve(problem && `${formatAddress(to)}: ${problem}`));
    });
  }

  #withTimeout(timeoutMs: number, code: MemberlistErrorCode, run: (done: Done) => void): Promise<void> {
    const { clock } = this.ports;
    if (this.#isClosed) return Promise.reject(createClosedError());
    return new Promise((resolve, reject) => {
      const fail = (problem: string): void => reject(this.#createError(code, problem));
      const cancel = timeoutMs > 0 ? clock.callAt(clock.now() + timeoutMs, () => fail('timed out')) : () => undefined;
      run((problem) => {
        cancel();
        if (problem === undefined) resolve();
        else fail(problem);
      });
    });
  }

  /**
   * Creates the error of a failed operation. If the node was closed during the operation, the error is CLOSED, because the closing caused
   * the failure.
   */
  #createError(code: MemberlistErrorCode, problem: string): MemberlistError {
    return this.#isClosed ? createClosedError() : new MemberlistError(code, problem);
  }

  #requireMember(name: string): Member {
    const member = this.#engine.node.table.get(name);
    if (member === undefined) throw new MemberlistError('UNKNOWN_MEMBER', `unknown member ${JSON.stringify(name)}`);
    return member;
  }

  #readMeta(): Uint8Array {
    const meta = this.delegates.nodeMeta?.(limits.metaBytesMax) ?? noBytes;
    if (meta.length <= limits.metaBytesMax) return meta;
    throw new MemberlistError('META_TOO_LARGE', `node meta has ${meta.length} bytes: at most ${limits.metaBytesMax}`);
  }
}

function createClosedError(): MemberlistError {
  return new MemberlistError('CLOSED', 'the node was closed');
}
