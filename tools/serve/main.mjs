// `nx serve SERVICE`: runs one service in this terminal, with a debugger port, and restarts it after each edit of its source. A temporary
// node on this machine runs all other services. Ctrl-C stops everything (ADR 21).
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseEnv } from 'node:util';
import { serviceNames } from '../../libs/foundation/contracts/dist/index.js';
import { findStablePort } from '../../libs/launcher/embedded-servers/dist/index.js';
import { formatShellWords, slowStartMs } from '../../libs/foundation/kernel/dist/index.js';
import { SystemClock } from '../../libs/foundation/platform/dist/basics.js';
import { ReadyProbe } from '../../libs/launcher/supervisor/dist/index.js';
import { startTemporaryNode } from './temporary-node.mjs';

const root = join(import.meta.dirname, '../..');
/** The command `tsc` is a wrapper that passes no signal on to this program, which would then keep watching. */
const compiler = join(root, `node_modules/@typescript/typescript-${process.platform}-${process.arch}/lib/tsc`);
const clock = new SystemClock();
const stopping = new AbortController();
const stopped = once(stopping.signal, 'abort');

/** Stops everything with an error, unless the stop has already begun. */
function fail(reason) {
  if (stopping.signal.aborted) return;
  console.error(`serve: ${reason}; correct the error above, and run the command again`);
  process.exitCode = 1;
  stopping.abort();
}

/** Runs a program until this process stops. If the program exits earlier, this process stops too. */
async function runProgram(name, [program, ...args], env = process.env) {
  const child = spawn(program, args, { cwd: root, env, stdio: ['ignore', 'inherit', 'inherit'] });
  void stopped.then(() => child.kill('SIGTERM'));
  const [code] = await once(child, 'exit');
  // Nx signals the children before this process, so an exit without an error code is an ordinary stop.
  if (code > 0) fail(`${name} has exited with code ${code}`);
  stopping.abort();
}

/** Waits until the health check at this URL succeeds, or this process stops. Explains a long wait. */
async function waitUntilReady(url) {
  const probe = new ReadyProbe(clock);
  void stopped.then(() => probe.stop());
  const cancelNotes = clock.callEvery(slowStartMs, () => console.log(`serve: not ready yet: ${probe.waitsFor}`));
  await probe.waitUntilReady(url);
  cancelNotes();
}

async function printInstructions(service, healthPort, { home, url }) {
  await waitUntilReady(`http://127.0.0.1:${healthPort}`);
  await waitUntilReady(url);
  if (stopping.signal.aborted) return;
  // The launcher `./das` would first rebuild its bundles after each edit.
  const das = formatShellWords(['node', join(root, 'apps/cli/dist/main.js'), '--home', home]);
  console.log(`
${service} is ready, and restarts when you edit its source. Submit a job in another terminal:

  ${das} run echo ::: hello

The logs of the other services are in ${join(home, 'log')}. Press Ctrl-C to stop.
`);
}

/** The compiler follows the sources of the service and of its libraries. Node.js restarts the service when one of its modules changes. */
async function runService(service, node) {
  const healthPort = await findStablePort();
  // With `--env-file`, the variables of this terminal would win, and they may belong to another cluster.
  const settings = parseEnv(await readFile(node.settingsFile, 'utf8'));
  const env = { ...process.env, DAS_TOKEN: undefined, ...settings, DAS_HEALTH_PORT: String(healthPort) };
  const projects = [`apps/${service}`, 'apps/node'];
  const main = ['apps/node/dist/serve.js', service];
  await Promise.all([
    runProgram('the compiler', [compiler, '--build', '--watch', '--preserveWatchOutput', ...projects]),
    runProgram(service, [process.execPath, '--inspect=0', '--watch', '--watch-preserve-output', ...main], env),
    printInstructions(service, healthPort, node),
  ]);
}

async function serve(service) {
  console.log(`serve: starting a temporary node without ${service} …`);
  const { started, ended, stop } = startTemporaryNode(service);
  void ended.then(() => fail('the temporary node has stopped'));
  try {
    const node = await Promise.race([started, stopped.then(() => undefined)]);
    if (node !== undefined) await runService(service, node);
  } finally {
    stopping.abort();
    stop();
    await ended;
  }
}

// The listeners stay, because the terminal and Nx each send a signal, and the second one must not interrupt the cleanup.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => stopping.abort());
const [, , service] = process.argv;
if (serviceNames.includes(service)) await serve(service);
else {
  console.error(`serve: expected one of ${serviceNames.join(', ')}`);
  process.exitCode = 2;
}
