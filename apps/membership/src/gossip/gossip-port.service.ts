import { mkdir, readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { readFileSync, readdirSync } from 'node:fs';
import type { Address, MemberlistPorts } from '@das/memberlist';
import type { ServiceBus } from '@das/messaging';
import { BUS, CommonSettings, NEW_ID, replaceFile } from '@das/platform';
import { Inject, Injectable } from '@nestjs/common';
import { tryOr } from '@das/kernel';
import { type MembershipConfig, MembershipSettings } from '../config.js';
import { createBusAddress, encodeAddress } from './bus-address.js';
import { BusTransport } from './bus-transport.js';
import { type GossipBinding, type GossipNetwork, PortInUseError } from './gossip-network.js';
import { GossipNotesService } from '../gossip-notes.service.js';

/**
 * Returns a check whether an address is the gossip port of a node of this home. `folder` has their `.port` files, and `own` is the address
 * of this node. A worker has the gossip keys, so it can announce any address, but it cannot write these files.
 */
function createOwnPortCheck(folder: string, own: Address): (to: Address) => boolean {
  let ports: number[] = [];
  return (to) => {
    if (encodeAddress(to) !== encodeAddress({ ...own, port: to.port })) return false;
    if (!ports.includes(to.port)) ports = tryOr(() => readPorts(folder), []);
    return ports.includes(to.port);
  };
}

const readPorts = (folder: string): number[] =>
  readdirSync(folder).flatMap((name) =>
    name.endsWith('.port') ? Number(readFileSync(join(folder, name), 'utf8')) : [],
  );

/** Injection token of the network that gossip uses. */
export const GOSSIP_NETWORK = Symbol('GossipNetwork');

/** Nodes announce only IP addresses. A name would let a worker send queries to the name servers of this machine. */
const noNames: MemberlistPorts['resolver'] = {
  resolve: (host) => Promise.reject(new Error(`${host} is no IP address`)),
};

/** The address and port of this node for gossip. */
@Injectable()
export class GossipPortService {
  constructor(
    @Inject(GOSSIP_NETWORK) private readonly network: GossipNetwork,
    @Inject(NEW_ID) private readonly createId: () => string,
    @Inject(BUS) private readonly bus: ServiceBus,
    private readonly common: CommonSettings,
    private readonly settings: MembershipSettings,
    private readonly notes: GossipNotesService,
  ) {}

  /**
   * Returns the configured addresses and port. If the address to listen on is a host name, resolves it to an IP address.
   * @throws StartError if the host name has no address
   */
  async resolve(): Promise<GossipBinding> {
    const given = toBinding(this.settings, this.#isOutboundOnly ? '127.0.0.1' : this.common.DAS_BIND);
    return { ...given, bind: await this.network.resolveAddress(given.bind) };
  }

  /**
   * Opens the gossip port and the path over the bus. A node that accepts no connections keeps only the latter.
   * @throws StartError if the configured port is in use; Fault of the bus. After an error, nothing stays open.
   */
  async open(place: GossipBinding): Promise<MemberlistPorts> {
    const { bus, createId } = this;
    const ports = await this.#openPort(place);
    const direct = this.#isOutboundOnly ? undefined : ports.transport;
    if (direct === undefined) await ports.transport.close();
    const address = direct?.address ?? createBusAddress(this.common.DAS_NODE);
    const mayDial = this.#isLoopback ? createOwnPortCheck(dirname(this.#portFile), address) : undefined;
    const transport = new BusTransport(address, direct, { bus, createId, clock: ports.clock }, mayDial);
    await transport.subscribe();
    return { ...ports, transport, resolver: noNames };
  }

  get #isLoopback(): boolean {
    return this.common.DAS_LOOPBACK === 'true';
  }
  get #portFile(): string {
    return join(this.common.DAS_HOME, 'gossip', `${this.common.DAS_NODE}.port`);
  }

  get #isOutboundOnly(): boolean {
    return this.settings.DAS_GOSSIP_NETWORK === 'bus';
  }

  /**
   * Opens the configured port. If none is configured, opens the port of the previous run, so that other nodes find this node again after a
   * restart. If another process uses that port, opens any free port, and saves its number for the next start.
   * @throws StartError if the configured port is in use
   */
  async #openPort(place: GossipBinding): Promise<MemberlistPorts> {
    const file = this.#portFile;
    const isFixed = place.port !== 0;
    // In a loopback cluster, the other nodes need the file for a configured port too.
    if ((isFixed && !this.#isLoopback) || this.#isOutboundOnly) return this.network.open(place, this.createId);
    const last = await readPreviousPort(file);
    const ports = await (isFixed
      ? this.network.open(place, this.createId)
      : this.#openPrevious({ ...place, port: last }));
    const { port } = ports.transport.address;
    // An error is ignored, because the next start can use another port.
    if (place.advertise?.port === undefined && port !== last) await savePort(file, port).catch(() => undefined);
    return ports;
  }

  async #openPrevious(place: GossipBinding): Promise<MemberlistPorts> {
    try {
      return await this.network.open(place, this.createId);
    } catch (error) {
      if (place.port === 0 || !(error instanceof PortInUseError)) throw error;
      this.notes.note(
        'portInUse',
        `the gossip port of the previous run, ${place.port} on ${place.bind}, is in use; using another port`,
      );
      return this.network.open({ ...place, port: 0 }, this.createId);
    }
  }
}

/** Returns the port of the previous run. Returns 0 if there was no previous run or the file is invalid. */
async function readPreviousPort(file: string): Promise<number> {
  const port = Number(await readFile(file, 'utf8').catch(() => '0'));
  return Number.isInteger(port) && port > 0 && port < 65_536 ? port : 0;
}

async function savePort(file: string, port: number): Promise<void> {
  await mkdir(dirname(file), { recursive: true, mode: 0o711 });
  await replaceFile(file, `${port}\n`);
}

function toBinding(config: MembershipConfig, bind: string): GossipBinding {
  const given = /^(?:\[([^\]]+)\]|([\d.]+))(?::(\d+))?$/.exec(config.DAS_GOSSIP_ADVERTISE ?? '');
  const addr = given?.[1] ?? given?.[2];
  const port = given?.[3] === undefined ? undefined : Number(given[3]);
  return {
    bind: config.DAS_GOSSIP_BIND ?? bind,
    port: config.DAS_GOSSIP_PORT,
    advertise: addr === undefined ? undefined : { addr, port },
  };
}
