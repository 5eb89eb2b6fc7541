/** The next step if an address of this machine does not reply, and no home here has started the cluster. */
export const restoreTunnel =
  'start the program that serves this port again, such as kubectl port-forward, ssh -L or docker compose up';

export const isLoopbackUrl = (url: string): boolean =>
  /^https?:\/\/(127(\.\d+){3}|localhost|\[::1\])(:|\/|$)/.test(url);
