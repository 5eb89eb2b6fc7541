/** Returns `host:port`, with an IPv6 address in brackets. Use this function for every URL and message. */
export const formatAddress = (host: string, port: number | string): string =>
  host.includes(':') && !host.startsWith('[') ? `[${host}]:${port}` : `${host}:${port}`;

/**
 * Returns the address at which a client on this machine reaches a server on this machine. `host` is the address that the server listens on.
 * If `host` is a wildcard address (`0.0.0.0` or `::`), returns the loopback address. Otherwise returns `host`.
 */
export function toLocalHost(host: string): string {
  if (host === '0.0.0.0') return '127.0.0.1';
  return host === '::' ? '::1' : host;
}

/** Returns a path that leads to an open file of this process, even if the file has been moved. Requires Linux. */
export const toDescriptorPath = (descriptor: number): string => `/proc/self/fd/${descriptor}`;
