import type { RelayChoices } from '@das/supervisor';
import { createValueError } from '../../core/parse.js';
import { parsePort } from './up-checks.js';
import type { StartOptions } from './up-options.js';

const neighboursMax = 16;

/** Parses `--via` and `--relay-port`. @throws UsageError. */
export const parseRelayOptions = ({ via, relayPort }: Pick<StartOptions, 'via' | 'relayPort'>): RelayChoices => ({
  via: via === undefined ? undefined : parseNeighbours(via),
  relayPort: parsePort(relayPort, '--relay-port'),
});

function parseNeighbours(text: string): RelayChoices['via'] {
  const expected = `host:port of a machine with --relay-port, or up to ${neighboursMax} of them separated by commas`;
  const entries = [...new Set(text.split(',').map((entry) => entry.trim()))];
  if (entries.length > neighboursMax) throw createValueError(text, 'a short list of neighbours', '--via', expected);
  return entries.map((entry) => {
    const [, name, ipv6, digits] = /^(?:([\w.-]{1,253})|\[([\da-f:.]{2,45})\]):(\d+)$/i.exec(entry) ?? [];
    const [host, port] = [name ?? ipv6, parsePort(digits, '--via')];
    if (host !== undefined && port !== undefined) return { host, port };
    throw createValueError(entry, 'the address of a neighbour', '--via', expected);
  });
}
