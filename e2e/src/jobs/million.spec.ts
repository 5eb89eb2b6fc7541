// @tier release
import { api } from '@das/contracts';
import { script, clusterForTests } from '../support/harness.js';
import { listDescendants, readLines, readStatus } from '../support/processes.js';

const million = 1_000_000;
const rssBytesMax = 400 * 1024 * 1024;

const running = clusterForTests({ nodes: 2, slots: 1 });

/**
 * Returns the maximum memory that each process of this cluster has used so far. The processes are the nodes, their workers, NATS and
 * Postgres.
 */
function readPeaks(): Array<{ readonly pid: number; readonly bytes: number; readonly command: string }> {
  const { nodes, nats, postgres } = running.cluster;
  return [...nodes, nats!, postgres!]
    .flatMap(({ pid }) => listDescendants(pid!))
    .map((pid) => {
      const bytes = (parseInt(readStatus(pid, 'VmHWM')) || 0) * 1024;
      return { pid, bytes, command: readLines(`/proc/${pid}/cmdline`).join().replaceAll('\0', ' ').slice(0, 80) };
    });
}

async function readMetrics(): Promise<string> {
  const texts = await Promise.all([1, 2].map((node) => running.node(node).text(api.getMetrics, {})));
  return texts.join('');
}

/** Returns the counters of all nodes for ended attempts and for reads of whole jobs, apart from the first read and from speculative attempts. */
async function readLeaderCounters(): Promise<string[]> {
  const counters = (await readMetrics()).match(/^das_leader_(attempts_ended|job_reads)_total.*/gm) ?? [];
  return counters.filter((line) => !/"(newState|newJob|gaveWay)"/.test(line));
}

it('a job with a million items needs only a limited amount of memory, and no repair by the leader', async () => {
  const counters = await readLeaderCounters();
  const text = function* (): Generator<string> {
    for (let from = 0; from < million; from += 10_000) {
      let chunk = '';
      for (let i = from; i < from + 10_000; i += 1) chunk += `{"i":${i}}\n`;
      yield chunk;
    }
  };
  const job = await running
    .node(1)
    .upload(
      { code: script('def map(item):\n    return item["i"]\n'), input: { format: 'ndjson' } },
      new Blob([...text()]),
    );
  const view = await running.waitForEnd(job.id, 2);
  expect(view).toMatchObject({ state: 'succeeded', items: { total: million, committed: million } });
  const result = (await running.node(2).results(job.id)).split('\n');
  expect(result).toHaveLength(million + 1);
  for (let i = 0; i < million; i += 1) if (result[i] !== String(i)) throw new Error(`line ${i} is ${result[i]}`);
  expect(await readMetrics()).toContain('# TYPE das_leader_job_reads_total counter');
  expect(await readLeaderCounters()).toEqual(counters);
  const all = readPeaks();
  expect(all.length).toBeGreaterThan(6);
  expect(all.filter(({ bytes }) => bytes > rssBytesMax)).toEqual([]);
});
