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

/** Removes the slashes at the end of a base URL, so that a path can be appended. */
export function trimTrailingSlashes(url: string): string {
  let end = url.length;
  while (url[end - 1] === '/') end -= 1;
  return url.slice(0, end);
}

/**
 * Removes users, passwords and tokens from all URLs in a text, so that it can be displayed. Everything up to the last `@` of a URL is
 * removed, because people often forget to encode `/` and `@` in a password.
 */
export const redactUrls = (text: string): string =>
  text.replace(/([?&]\w*(?:password|token)=)[^&\s]*/gi, '$1…').replace(/:\/\/(?:(?!:\/\/)\S)*@/g, '://');

/** Returns a path that leads to an open file of this process, even if the file has been moved. Requires Linux. */
export const toDescriptorPath = (descriptor: number): string => `/proc/self/fd/${descriptor}`;
