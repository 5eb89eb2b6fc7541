// Measures a cluster while it is idle, and while it runs a job.
import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { setTimeout as pause } from 'node:timers/promises';
import { api } from '../../libs/foundation/contracts/dist/index.js';
import { readTreeCpuMs } from '../lib/processes.mjs';
import { clock } from './cluster.mjs';

const round = (value, digits = 3) => Number(value.toFixed(digits));
const mapValues = (record, map) => Object.fromEntries(Object.entries(record).map(([k, v]) => [k, map(v, k)]));
const mean = (values) => values.reduce((sum, value) => sum + value, 0) / Math.max(1, values.length);

/** Returns the counters of the first leader for ended attempts and reads of open parts. A killed leader has none. */
async function readIncidents({ leaderApi }) {
  const text = await leaderApi.open(api.getMetrics, {}).then(
    (response) => response.text(),
    () => '',
  );
  return Object.fromEntries(
    [...text.matchAll(/^das_leader_(\S+) (\d+)$/gm)].map(([, name, count]) => [name, Number(count)]),
  );
}

/** Starts a measurement. The returned function ends it, and returns the cores that each process used and the messages that it got. */
async function startMeter({ processes, nodes, countMessages, das }) {
  const read = async () => {
    const [messages, { leader, term }] = await Promise.all([countMessages(), das.call(api.getLeader, {})]);
    const { user, system } = process.cpuUsage();
    const cpuMs = { ...mapValues(processes, ({ pid }) => readTreeCpuMs(pid)), simulation: (user + system) / 1000 };
    return { messages, leader, term, cpuMs, at: clock.monotonic() };
  };
  const before = await read();
  return async () => {
    const after = await read();
    const ms = after.at - before.at;
    const toRate = (field, name) => Math.max(0, (after[field][name] ?? 0) - (before[field][name] ?? 0)) / ms;
    return {
      seconds: round(ms / 1000, 1),
      cores: mapValues(after.cpuMs, (_, name) => round(toRate('cpuMs', name))),
      messagesPerSecond: mapValues(nodes, (_, name) => round(toRate('messages', name) * 1000, 1)),
      leader: after.leader,
      leaderChanges: after.term - before.term,
    };
  };
}

export async function measureIdle(cluster, seconds) {
  const endMeter = await startMeter(cluster);
  await pause(seconds * 1000, undefined, cluster);
  return endMeter();
}

/**
 * Runs a job that has `seconds` of work for each slot. Calls `disturb` when a third of that time has passed. The measurement begins after
 * the upload. A job that takes far too long is cancelled, and is not complete.
 * @param {import('./fleet.mjs').Fleet} fleet
 */
export async function measureJob(cluster, fleet, seconds, disturb = async () => ({})) {
  const { das, signal } = cluster;
  const items = fleet.slots * Math.ceil((seconds * 1000) / fleet.options.itemMs);
  const incidentsBefore = await readIncidents(cluster);
  const { id: job } = await das.call(api.submitJob, {}, { upload: createUpload(items), signal });
  const from = clock.monotonic();
  const commits = fleet.commits;
  const endMeter = await startMeter(cluster);
  const disturbed = pause((seconds * 1000) / 3, undefined, { signal }).then(disturb);
  disturbed.catch(() => undefined);
  const busy = [];
  const cancel = clock.callEvery(1_000, () => busy.push(round(fleet.busySlots / fleet.slots)));
  const state = await waitForEnd(cluster, job, from + 3_000 * seconds + 60_000).finally(cancel);
  const wallMs = clock.monotonic() - from;
  const measured = { ...(await endMeter()), ...(await disturbed) };
  if (state !== 'succeeded') await das.call(api.cancelJob, { job }).catch(() => undefined);
  const parts = fleet.commits - commits;
  return {
    ...measured,
    items,
    parts,
    partsPerSecond: round((parts * 1000) / wallMs, 1),
    busyInMiddle: round(mean(busy.slice(busy.length >> 2, Math.ceil(busy.length * 0.75)))),
    efficiency: round(items / fleet.itemsPerMs / wallMs),
    lostSeconds: round((wallMs - items / fleet.itemsPerMs) / 1000, 1),
    isComplete: state === 'succeeded' && (await countCorrectResults(das, job)) === items,
    incidents: mapValues(await readIncidents(cluster), (count, name) => count - (incidentsBefore[name] ?? 0)),
    busyEachSecond: busy.join(' '),
  };
}

function createUpload(items) {
  const pages = [];
  for (let from = 0; from < items; from += 100_000)
    pages.push(Array.from({ length: Math.min(100_000, items - from) }, (_, n) => `${from + n}\n`).join(''));
  const form = new FormData();
  form.set('spec', JSON.stringify({ code: { text: 'def map(item):\n    return item\n' } }));
  form.set('input', new Blob(pages), 'items.ndjson');
  return form;
}

/** Polls, because a request that waits would make the node follow every commit. Returns the last state of the job. */
async function waitForEnd({ das, signal }, job, until) {
  for (;;) {
    const view = await das.call(api.getJob, { job }).catch(() => undefined);
    if (view?.failure) console.error(view.failure);
    if (['succeeded', 'failed', 'cancelled'].includes(view?.state) || clock.monotonic() > until) return view?.state;
    await pause(1_000, undefined, { signal });
  }
}

/** Returns the number of results, or -1 if one of them is wrong or in the wrong place. */
async function countCorrectResults(das, job) {
  const { body } = await das.open(api.getResults, { job });
  let count = 0;
  for await (const line of createInterface(Readable.fromWeb(body))) if (line !== String(count++)) return -1;
  return count;
}
