const getLoopbackPort = (url: string): string | undefined =>
  /^https?:\/\/(?:127(?:\.\d+){3}|localhost|\[::1\])(:\d+|)(?:\/|$)/i.exec(url)?.[1];

/**
 * Returns the addresses of nodes that may get the token of a client with the `given` addresses. Any node can announce any address, so the
 * server must prove that it belongs to the cluster: with a certificate of the cluster's CA (`hasCa`), or for a given host.
 * Plain HTTP is used only within this machine. Behind a tunnel or a proxy, the loopback ports of the nodes can belong to any program on this
 * machine. So they count only if one of them is given.
 */
export function selectAddresses(given: readonly string[], announced: readonly string[], hasCa = false): string[] {
  const secure = given.filter((url) => url.startsWith('https:')).map(getHost);
  const ports = announced.flatMap((url) => getLoopbackPort(url) ?? []);
  const isLocal = given.some((url) => ports.some((port) => port === getLoopbackPort(url)));
  return announced.filter((url) => {
    const isLoopback = getLoopbackPort(url) !== undefined;
    if (isLoopback && !isLocal) return false;
    if (!url.startsWith('https://') || !URL.canParse(url)) return isLoopback && secure.length === 0;
    return hasCa || secure.includes(getHost(url));
  });
}

const getHost = (url: string): string => new URL(url).hostname;
