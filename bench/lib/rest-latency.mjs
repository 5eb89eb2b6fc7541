// Measures the latency of a trivial job over REST. One client uses one connection. Each request submits a job and returns its result.
import { Agent, request } from 'node:http';
import { api, toHttpRequest } from '../../libs/contracts/dist/index.js';
import { quantile, spin, withCluster } from './cluster.mjs';

/** Number of jobs before the measurement. They warm up the compilers of the node and the caches of its database. */
const warmUp = 200;
const apartMs = 100;
const msMax = 120_000;
const body = JSON.stringify({ code: { text: spin(0) }, input: { items: [1] } });

/**
 * Returns the wall times of trivial jobs (ms), with a sandbox (`auto`) and without one (`none`). `jobs` is the number of jobs for each
 * case.
 * - `apart`: each job starts 100 ms after the end of the previous one.
 * - `inTurn`: each job starts immediately after the previous one.
 */
export async function measureRest({ jobs, slots }) {
  const raw = { apart: { auto: [], none: [] }, inTurn: { auto: [], none: [] } };
  const began = performance.now();
  for (const sandbox of ['auto', 'none', 'auto', 'none']) {
    if (raw.apart[sandbox].length > 0 && performance.now() - began > msMax) break;
    // Only one node runs at a time, so that the heartbeats of another node do not affect the measurement.
    await withCluster({ nodes: 1, slots, env: { DAS_SANDBOX: sandbox } }, (_, cluster) =>
      withConnection(cluster, (once) => measure(once, jobs / 2, raw, sandbox)),
    );
  }
  return raw;
}

async function measure(once, jobs, raw, sandbox) {
  for (let job = 0; job < warmUp; job += 1) await once();
  for (const [way, pauseMs] of Object.entries({ apart: apartMs, inTurn: 0 })) {
    for (let job = 0; job < jobs; job += 1) {
      raw[way][sandbox].push(await once());
      if (pauseMs > 0) await new Promise((over) => setTimeout(over, pauseMs));
    }
  }
}

export const summarizeLatency = (raw) => mapValues(raw, (ofSandbox) => mapValues(ofSandbox, calculatePercentiles));
const calculatePercentiles = (list) => ({ jobs: list.length, p50: quantile(list, 0.5), p95: quantile(list, 0.95) });
/** Returns an object with the same keys, and with the changed values. */
export const mapValues = (object, change) =>
  Object.fromEntries(Object.entries(object).map(([name, value]) => [name, change(value, name)]));

/** Calls `use` with a function that runs one job. The function uses `node:http`, because `fetch` would add about 1 ms. */
export async function withConnection({ urls, token }, use) {
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  const headers = {
    authorization: `Bearer ${token}`,
    'content-type': 'application/json',
    'content-length': Buffer.byteLength(body),
  };
  const { method, target } = toHttpRequest(api.submitJob.http, { wait: '30s', results: true }, true);
  const measureJob = () =>
    new Promise((resolve, reject) => {
      const from = performance.now();
      const clientRequest = request(`${urls[0]}${target}`, { method, agent, headers }, (response) => {
        let text = '';
        response.setEncoding('utf8').on('data', (chunk) => (text += chunk));
        response.once('end', () => {
          if (text === '1\n') resolve(performance.now() - from);
          else reject(new Error(`wrong result: ${text}`));
        });
      });
      clientRequest.once('error', reject).end(body);
    });
  try {
    return await use(measureJob);
  } finally {
    agent.destroy();
  }
}
