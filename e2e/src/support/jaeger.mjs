// A real Jaeger, and a job whose trace shows the usual incidents. A test checks this trace, and `bench/record-trace.mjs` takes its picture.
import { spawn } from 'node:child_process';
import { once } from 'node:events';

const servers = [
  'query.http-server',
  'collector.zipkin',
  'admin.http',
  'collector.grpc-server',
  'collector.http-server',
  'query.grpc-server',
  'http-server',
];
const udpServers = ['jaeger-binary', 'jaeger-compact', 'zipkin-compact'];

/** Starts Jaeger on free ports of this machine. Resolves when it accepts spans. `env` contains the settings that a cluster needs for it. */
export async function startJaeger(program, findFreePort) {
  const ports = await Promise.all(servers.map(() => findFreePort()));
  const args = [
    ...servers.map((server, i) => `--${server}.host-port=127.0.0.1:${ports[i]}`),
    ...udpServers.map((server) => `--processor.${server}.server-host-port=127.0.0.1:0`),
  ];
  // Jaeger would also trace its own queries.
  const env = { PATH: process.env.PATH, JAEGER_DISABLED: 'true' };
  const child = spawn(program, args, { env, stdio: ['ignore', 'ignore', 'pipe'] });
  const exited = once(child, 'exit');
  let log = '';
  await new Promise((resolve, reject) => {
    child.stderr.on('data', (chunk) => (log += chunk).includes('"status":"ready"') && resolve(undefined));
    exited.then(() => reject(new Error(`Jaeger has exited: ${log.slice(-2_000)}`)), reject);
  });
  const url = `http://127.0.0.1:${ports[0]}`;
  return {
    url,
    env: { OTEL_EXPORTER_ZIPKIN_ENDPOINT: `http://127.0.0.1:${ports[1]}/api/v2/spans`, DAS_JAEGER_URL: url },
    query: async (path) => (await (await fetch(`${url}/api/${path}`)).json()).data ?? [],
    stop: async () => void (child.kill('SIGKILL'), await exited),
  };
}

const text = `import time
def map(rate):
    time.sleep(0.5)
    if rate == 4:
        raise ValueError("the model diverges")
    return rate
def gather(results):
    return len(list(results))
`;

/** Item 5, which has the value 4, fails in both tries, and divides its part. The job runs long enough to kill a node. */
export const sweep = {
  code: { language: 'python', filename: 'sweep.py', text },
  input: { range: [0, 24] },
  itemsPerPart: 3,
  retries: 1,
  tolerate: 1,
};
