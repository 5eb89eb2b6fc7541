import { type Decoded, toDecoded, decodeError } from './codec/struct.js';

/** Address of a node to join: its host name and, if given, the expected node name. */
export interface JoinAddress {
  readonly name: string;
  readonly host: string;
  readonly port: number;
}

const bracketed = /^\[([^\]]+)\](?::(\d+))?$/;
const hostAndPort = /^([^:]+)(?::(\d+))?$/;

/** Parses `[name/]host[:port]`. An IPv6 address with a port is in brackets. */
export function parseJoinAddress(text: string, defaultPort: number): Decoded<JoinAddress> {
  const slash = text.indexOf('/');
  const name = slash < 0 ? '' : text.slice(0, slash);
  if (slash === 0) return decodeError(`${JSON.stringify(text)}: empty node name`);
  const rest = text.slice(slash + 1);
  const bareV6 = !rest.startsWith('[') && rest.split(':').length > 2;
  const match = bareV6 ? [rest, rest, undefined] : (bracketed.exec(rest) ?? hostAndPort.exec(rest));
  const [, host, digits] = match ?? [];
  if (host === undefined || host === '') return decodeError(`${JSON.stringify(text)}: expected [name/]host[:port]`);
  const port = digits === undefined ? defaultPort : Number(digits);
  if (port < 1 || port > 65_535) return decodeError(`${JSON.stringify(text)}: port ${port} is not from 1 to 65535`);
  return toDecoded({ name, host, port });
}
