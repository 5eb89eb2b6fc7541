// `npm run demo`: scores the answers of a query to a DAS server on three nodes. Shows the progress, the ranking and the work of each node.
// It needs neither Docker nor root, and deletes its cluster at the end.
import { spawn } from 'node:child_process';
import { readFileSync, rmSync } from 'node:fs';
import { delimiter, dirname, join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { providePortableProgram } from '@das/binary-installer';
import { findShellProgram } from '@das/platform/basics';
import { provideWebsocketClient, startDasServer } from './das-quality.mjs';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const home = join(root, '.das', 'demo');
const nodes = 3;
const answers = 2_000;
/** CPU time for each answer (ms). Without it, one node would finish the job before the others have started their workers. */
const cpuMs = 5;
const shownAnswers = 10;
const output = join(home, 'ranking.ndjson');
let cluster;
let server;

/** Runs the command line of this clone. The command uses the cluster of the demo, even if the environment specifies another cluster. */
function runDas(args, variables = {}) {
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^DAS_(URL|TOKEN|HOME)/.test(name)));
  const child = spawn(process.execPath, [join(root, 'apps/cli/dist/main.js'), '--home', home, ...args], {
    cwd: root,
    env: { ...env, ...variables },
    stdio: ['ignore', 'inherit', 'inherit'],
  });
  return new Promise((resolve, reject) => {
    child.once('error', reject);
    child.once('close', (code) =>
      code === 0 ? resolve() : reject(new Error(`das ${args[0]} exited with code ${code}`)),
    );
  });
}

async function start() {
  const { startCluster } = await import('@das/supervisor');
  const env = { ...process.env, DAS_URL: undefined, DAS_TOKEN: undefined, DAS_TOKEN_FILE: undefined };
  return startCluster({
    home,
    env,
    nodes: Array.from({ length: nodes }, (_, i) => `node-${i + 1}`),
    signal: interrupt.signal,
  });
}

/** Returns a value for PATH that has python3. A job uses the Python of its caller, so a machine without one gets the Python that the nodes use. */
async function providePythonPath() {
  const { env } = process;
  if (findShellProgram('python3', root, env.PATH) !== undefined) return env.PATH;
  const { folder } = await providePortableProgram('python', { env, signal: interrupt.signal });
  return [env.PATH, join(folder, 'bin')].join(delimiter);
}

function printRanking() {
  console.log(
    `\nThe best ${shownAnswers} of ${answers} answers, by an example score that compares the spelling of their names:`,
  );
  for (const line of readFileSync(output, 'utf8').split('\n', shownAnswers)) {
    const { score, expression } = JSON.parse(line);
    console.log(`  ${score.toFixed(3)}  ${expression}`);
  }
}

const formatSeconds = (ms) => `${(ms / 1000).toFixed(1)} s`;

async function runDemo() {
  const packages = await provideWebsocketClient(interrupt.signal);
  server = await startDasServer(answers);
  console.log(`A stand-in for a DAS server listens on ${server.url}.`);
  console.log(`Starting ${nodes} nodes with their own NATS and Postgres in ${relative(process.cwd(), home) || home} …`);
  const starting = Date.now();
  cluster = await start();
  console.log(`Ready in ${formatSeconds(Date.now() - starting)}: ${cluster.urls.join('  ')}\n`);
  const script = 'examples/das-quality/das_quality.py';
  const command = ['run', script, '--set', 'retries=2', '--param', `url=${server.url}`, '--param', `cpu_ms=${cpuMs}`];
  const variables = { PATH: await providePythonPath(), PYTHONPATH: packages, PYTHONDONTWRITEBYTECODE: '1' };
  console.log(`$ das ${command.join(' ')}`);
  const running = Date.now();
  await runDas([...command, '--output', output], variables);
  const wallMs = Date.now() - running;
  printRanking();
  console.log();
  await runDas(['job', 'last', '--report']);
  console.log(`\nWall time: ${formatSeconds(wallMs)} from submission to the last byte of the result.`);
}

const interrupt = new AbortController();
let interrupted = false;
for (const signal of ['SIGINT', 'SIGTERM']) {
  process.on(signal, () => {
    // The running `das` command also receives Ctrl-C, and cancels its own job. So only the servers and the nodes must be stopped here.
    interrupted = true;
    interrupt.abort();
  });
}

try {
  await runDemo();
} catch (thrown) {
  if (!interrupted) console.error(`error: ${thrown instanceof Error ? thrown.message : thrown}`);
  if (!interrupted && thrown.hint) console.error(`hint: ${thrown.hint}`);
  process.exitCode = interrupted ? 130 : 1;
} finally {
  await Promise.all([cluster?.stop(), server?.stop()]);
  rmSync(home, { recursive: true, force: true });
  if (!interrupted) console.log('All processes are stopped.');
}
