import { join } from 'node:path';
import { startProcess } from '../support/command-line.js';
import { repository, until } from '../support/harness.js';

const program = join(repository, 'examples/das-server/dist/main.js');

/** Runs a command that starts the stand-in for a DAS server, on a free port. */
export async function startStandIn(flags: readonly string[] = [], command = [process.execPath, program]) {
  const server = startProcess([...command, ...flags, '--port', '0'], repository, process.env);
  const stop = async (): Promise<void> => {
    server.child.kill();
    await server.ended;
  };
  try {
    const url = await until('the server listens', async () => /(http:\S+)\n/.exec(server.stdout())?.[1]);
    return { url, [Symbol.asyncDispose]: stop };
  } catch (error) {
    await stop();
    throw error;
  }
}
