/** The next step if a login has an address of this machine. Its other addresses are announced by the nodes, and may be out of reach. */
export const restoreTunnel =
  'start the program that serves the local port again, such as kubectl port-forward, ssh -L or docker compose up';

export const isLoopbackUrl = (url: string): boolean =>
  /^https?:\/\/(127(\.\d+){3}|localhost|\[::1\])(:|\/|$)/.test(url);
