// Runs a temporary node with all services except the one in the argument. Prints one line of JSON when the node has started. When the
// standard input ends, stops the node and deletes its home. temporary-node.mjs starts this program.
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { getSettingsFile } from '../../libs/launcher/cluster-home/dist/index.js';
import { serviceNames } from '../../libs/foundation/contracts/dist/index.js';
import { getErrorMessage } from '../../libs/foundation/kernel/dist/index.js';
import { StartAbortedError, startCluster } from '../../libs/launcher/supervisor/dist/index.js';

const nodeName = 'node-1';
const [, , omitted] = process.argv;
const stopping = new AbortController();
const stopped = once(stopping.signal, 'abort');
process.stdin.on('close', () => stopping.abort()).resume();
process.on('SIGTERM', () => stopping.abort());
// A write fails if the reader was killed. The cleanup must then still finish.
for (const stream of [process.stdout, process.stderr]) stream.on('error', () => stopping.abort());

const home = await mkdtemp(join(tmpdir(), 'das-serve-'));
try {
  const cluster = await startCluster({
    home,
    nodes: [nodeName],
    env: { ...process.env, DAS_NODE_SERVICES: serviceNames.filter((name) => name !== omitted).join(',') },
    isUnlisted: true,
    signal: stopping.signal,
    note: (message) => console.error(`serve: ${message}`),
  });
  console.log(JSON.stringify({ home, url: cluster.urls[0], settingsFile: getSettingsFile(home, nodeName) }));
  await stopped;
  await cluster.stop();
} catch (thrown) {
  if (!(thrown instanceof StartAbortedError)) console.error(`error: ${getErrorMessage(thrown)}`);
  if (thrown.hint !== undefined) console.error(`hint: ${thrown.hint}`);
} finally {
  await rm(home, { recursive: true, force: true });
  process.stdin.destroy();
}
