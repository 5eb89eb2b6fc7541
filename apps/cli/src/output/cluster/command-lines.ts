import { hostname, networkInterfaces } from 'node:os';
import type { ClusterClient } from '@das/api-client';
import { formatAddress, formatShellWords, toLocalHost } from '@das/kernel';
import type { Context } from '../../context.js';
import type { Presenter } from '../../presenter.js';

/** The options and settings of a start that decide how other machines reach its nodes. */
export interface NetworkSettings {
  readonly bind?: string | undefined;
  readonly relayPort?: string | undefined;
  readonly settings: Readonly<Record<string, string | undefined>>;
}

export const isLoopback = (address: string): boolean => /^(127\.|localhost$|\[?::1\]?$)/.test(address);

/** Returns the address of the client's node for other machines. A command reaches a node of its own home through loopback. */
export function findOutsideUrl({ current, urls }: Pick<ClusterClient, 'current' | 'urls'>): string {
  const { hostname: host, port } = new URL(current);
  const isOutside = (url: URL): boolean => url.port === port && !isLoopback(url.hostname);
  return (isLoopback(host) && urls.find((url) => isOutside(new URL(url)))) || current;
}

/** Returns whether other machines can reach the API, directly or through the relay. */
export const isReachable = ({ bind, relayPort }: Omit<NetworkSettings, 'settings'>): boolean =>
  bind === undefined ? relayPort !== undefined : !isLoopback(bind);

/**
 * Returns the command with which another machine joins. `rest` is the URL of a node that was started as `reach` describes. Without
 * `invitation`, the caller provides the standard input.
 */
export function formatJoinCommand(
  { bind, relayPort, settings }: NetworkSettings,
  rest: string,
  invitation?: string,
): string {
  const host = toOutsideHost(bind ?? '0.0.0.0');
  // The port of a loopback cluster also accepts TLS.
  const url =
    bind === undefined ? rest.replace(/^http:/, 'https:') : `https://${formatAddress(host, new URL(rest).port || 443)}`;
  const via = relayPort === undefined ? '' : ` --via ${formatAddress(host, relayPort)}`;
  const variables = ['DAS_MQTT_USER', 'DAS_BROKER_CA'].flatMap((name) =>
    settings[name] ? `${name}=${formatShellWords([settings[name]])} ` : [],
  );
  const command = `${variables.join('')}das join ${url} -${via}`;
  return invitation === undefined ? command : formatWithSecret(invitation, command);
}

/** Returns the command with which a machine becomes a server. `rest` is the URL of a node on a server machine. */
export const formatServerCommand = (rest: string, invitation: string): string =>
  formatWithSecret(invitation, `das join ${rest} - --server`);

const toOutsideHost = (bind: string): string =>
  toLocalHost(bind) !== bind ? (findOutsideAddress() ?? hostname()) : bind;

function findOutsideAddress(): string | undefined {
  const all = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
  return all.find(({ internal, family }) => !internal && family === 'IPv4')?.address;
}

/** Returns a command line of `das` for `home`. It has `--home` only if the user has given that option. */
export const formatHomeCommand = ({ options }: Context, home: string, ...words: readonly string[]): string =>
  formatShellWords(['das', ...(options.home === undefined ? [] : ['--home', home]), ...words]);

/* All users of a machine can read the arguments of a process, so secrets belong on its standard input. */

/** Returns a shell line that passes a secret to a command. `echo` is a part of the shell, so it starts no process. */
export const formatWithSecret = (secret: string, command: string): string =>
  `echo ${formatShellWords([secret])} | ${command}`;

/** Warns that a secret was an argument. A refusal would come too late to protect it. */
export function warnOfSecretArgument({ warn }: Presenter, what: string, command: string): void {
  const better = formatWithSecret(what.toUpperCase(), command);
  warn(`other users of this machine can read the ${what} in the list of processes; use \`${better}\``);
}
