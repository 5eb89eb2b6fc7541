import { isIP } from 'node:net';

/** Returns the TLS options that verify the host of `url`, for a connection that reaches this host through a tunnel. */
export function getTlsName(url: string): { readonly host: string; readonly servername: string } {
  const host = new URL(url).hostname.replace(/^\[|\]$/g, '');
  // TLS does not allow an IP address as the server name. Without a server name, Node.js verifies `host`.
  return { host, servername: isIP(host) === 0 ? host : '' };
}
