import { type ReapedServer, ServerReaper } from '@das/embedded-servers';

interface Guarded {
  /** Process ID of the server. It changes with a restart. */
  readonly pid: number | undefined;
  restart(): Promise<void>;
}

/**
 * Stops a server when the test process exits, even if the test process was killed with SIGKILL. If the test stops the server itself, it
 * must then call the returned function. Otherwise, the test process cannot exit.
 */
export function guard(server: Guarded, signal: ReapedServer['signal']): () => Promise<void> {
  const serverReaper = new ServerReaper();
  const watch = (): void => serverReaper.watch([{ pid: server.pid ?? 0, signal }]);
  const restart = server.restart.bind(server);
  server.restart = async () => {
    await restart();
    watch();
  };
  watch();
  return () => serverReaper.dismiss();
}
