// `node bench/record-trace.mjs` writes docs/images/trace.png: the trace of a job with a failed item and a killed node, as Jaeger shows it. It needs
// Chromium and jaeger-all-in-one.
import { setTimeout as sleep } from 'node:timers/promises';
import { sweep } from '../e2e/src/support/jaeger.mjs';
import { api } from '../libs/foundation/contracts/dist/index.js';
import { withCluster } from './lib/cluster.mjs';
import { takeTracePicture, withJaeger } from './lib/trace-picture.mjs';

/** Runs the job, kills a node that works for it, and returns the address of its trace. */
async function runJob(das, cluster) {
  const { id: job } = await das.call(api.submitJob, {}, { upload: sweep });
  const { leader } = await das.call(api.getLeader, {});
  await sleep(2_700);
  await cluster.getNode(leader === 'node-3' ? 'node-2' : 'node-3').kill('SIGKILL');
  while ((await das.call(api.getJob, { job })).finishedAt === undefined) await sleep(200);
  await sleep(3_000);
  return (await das.call(api.getJob, { job })).traceUrl;
}

await withJaeger(async (env) => {
  const url = await withCluster({ nodes: 3, slots: 1, env }, runJob);
  // The first failure is in this attempt.
  await takeTracePicture(url, 'trace.png', 'map items 4-6');
});
