// Provides what the example das-quality needs besides a cluster, for the demo and the benchmark. The clone must be built.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { findPin, installPrograms } from '@das/binary-installer';
import { getInstallFolder } from '@das/platform/basics';

/**
 * Returns a folder for PYTHONPATH that has the package websocket-client. The first call downloads it, which needs neither pip nor root.
 * @param {AbortSignal} [signal]
 * @throws StartError if the download fails.
 */
export async function provideWebsocketClient(signal) {
  const pin = findPin('websocket-client');
  if (pin === undefined)
    throw new Error(`websocket-client has no download for ${process.arch}; follow examples/das-quality/README.md`);
  await installPrograms([pin], { env: process.env, signal });
  return join(getInstallFolder(process.env), pin.id, 'lib');
}

/** Starts the stand-in for a DAS server on a free port. The default query of the job has `answers` answers there. */
export async function startDasServer(answers) {
  const program = join(import.meta.dirname, '../examples/das-server/dist/main.js');
  const child = spawn(process.execPath, [program, '--port', '0', '--generate', String(answers)], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  // After Ctrl-C, the server may exit before `stop` is called. So this promise is created now, and not in `stop`.
  const exited = once(child, 'exit');
  const stop = async () => {
    child.kill('SIGTERM');
    await exited;
  };
  for await (const line of createInterface({ input: child.stdout })) {
    const url = /http:\/\/[\d.]+:\d+/.exec(line)?.[0];
    if (url) return { url, stop };
  }
  throw new Error('the stand-in for the DAS server did not start');
}
