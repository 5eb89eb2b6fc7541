import type { StartValues } from '@das/contracts';
import type { RelayChoices } from '@das/relay';
import { findLocalAddress } from '@das/supervisor';
import { createValueError } from '@das/kernel';
import type { Context } from '../../context.js';
import { UsageError } from '../../core/parse.js';
import type { ConfirmOptions } from '../confirm-loss.js';
import { parsePort } from './up-checks.js';

/** Options of `das up` and `das join`. */
export type StartOptions = StartValues & ConfirmOptions;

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
    const host = name ?? ipv6;
    const port = parsePort(digits, '--via');
    if (host !== undefined && port !== undefined) return { host, port };
    throw createValueError(entry, 'the address of a neighbour', '--via', expected);
  });
}

/** Checks the form of DAS_MQTT_URL, and that no option or setting chooses NATS too. @throws UsageError. */
export function checkMqttChoice({ io, options }: Context<StartOptions>): void {
  const url = io.env['DAS_MQTT_URL'];
  if (!url) return;
  if (!/^mqtts?:\/\/[^\s,/@?#]+$/.test(url) || !URL.canParse(url))
    // The message omits the value, which can contain a password.
    throw new UsageError('DAS_MQTT_URL is not the address of a broker', {
      hint: 'the user belongs in DAS_MQTT_USER, and the password in DAS_MQTT_PASSWORD',
      field: 'DAS_MQTT_URL',
      expected: 'mqtt://host:port, or mqtts://host:port if the broker uses TLS',
    });
  const other = io.env['DAS_NATS_URL'] ? 'DAS_NATS_URL' : options.natsPort && '--nats-port';
  if (!other) return;
  throw new UsageError(`DAS_MQTT_URL and ${other} are both set, but a cluster has only one broker`, {
    hint: 'remove one of them; --reset forgets the settings of the last start',
  });
}

/**
 * Returns the address for gossip if `das up` uses an MQTT broker. All machines that reach the broker can join, so they must also reach the
 * gossip port. Returns undefined if the options or the settings already decide the address.
 */
export async function findGossipBind({ io, options }: Context<StartOptions>): Promise<string | undefined> {
  const url = io.env['DAS_MQTT_URL'] ?? '';
  if (options.bind !== undefined || !URL.canParse(url)) return undefined;
  return findLocalAddress(new URL(url).hostname.replace(/^\[|\]$/g, ''), 1883);
}
