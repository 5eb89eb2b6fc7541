import {
  DnsResolver,
  type MemberlistPorts,
  NodeCipher,
  SystemClock,
  UdpTcpTransport,
  createRng,
  formatIp,
  parseIp,
} from '@das/memberlist';
import { formatAddress, getErrorMessage } from '@das/kernel';
import { StartError } from '@das/platform';

/** Derives a seed for random numbers from a random ID. Do not use these numbers for secrets. */
const toRandomSeed = (id: string): number => Buffer.from(id, 'base64url').readUInt32LE(0);

export interface GossipBinding {
  /** IP address to listen on. */
  readonly bind: string;
  /** 0: any free port. */
  readonly port: number;
  /** The address that is announced to other nodes. If it is undefined, `bind` and the port are announced. */
  readonly advertise: { readonly addr: string; readonly port: number | undefined } | undefined;
}

/** Another process uses the port. */
export class PortInUseError extends StartError {}

/** The network for gossip: the network of this host, or a simulated one with virtual time. */
export interface GossipNetwork {
  /** Returns the IP address to listen on. `bind` is an IP address or a host name. @throws StartError if the host name has no address. */
  resolveAddress(bind: string): Promise<string>;
  /**
   * Opens the port. After an error, no socket stays open.
   * @throws PortInUseError; StartError if the address does not belong to this machine
   */
  open(place: GossipBinding, createId: () => string): Promise<MemberlistPorts>;
}

/** UDP and TCP of this host. */
export const hostNetwork: GossipNetwork = {
  resolveAddress: resolveBindAddress,
  async open(place, createId) {
    const transport = await listen(place);
    return {
      transport,
      clock: new SystemClock(() => transport.received),
      cipher: new NodeCipher(),
      resolver: new DnsResolver(),
      rng: createRng(toRandomSeed(createId())),
    };
  },
};

async function resolveBindAddress(bind: string): Promise<string> {
  if (parseIp(bind) !== undefined) return bind;
  const [addr] = await new DnsResolver().resolve(bind).catch(() => []);
  if (addr !== undefined) return formatIp(addr);
  throw new StartError(`gossip cannot listen on ${bind}: it is not an address of this machine`, {
    hint: 'give --bind an IP address of this machine',
  });
}

async function listen({ bind: bindAddr, port: bindPort, advertise }: GossipBinding): Promise<UdpTcpTransport> {
  try {
    return await UdpTcpTransport.bind({
      bindAddr,
      bindPort,
      advertiseAddr: advertise?.addr,
      advertisePort: advertise?.port,
    });
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'EADDRINUSE') {
      const hint = 'set DAS_GOSSIP_PORT to another port, or to 0 for a free one';
      throw new PortInUseError(`the gossip port ${bindPort} on ${bindAddr} is in use`, { hint, cause: error });
    }
    const hint = 'give --bind an IP address of this machine';
    throw new StartError(`gossip cannot listen on ${formatAddress(bindAddr, bindPort)} (${getErrorMessage(error)})`, {
      hint,
      cause: error,
    });
  }
}
