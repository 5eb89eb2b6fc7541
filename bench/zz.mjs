// Measures how much faster the example das-quality runs on 2 to 5 equal nodes than on one. The time is from the submission to the last byte
// of the result, so it includes `split` and `gather`.
// The services and workers of each node share a CPU quota of 0.3 cores (cgroup v1; needs root).
// `node bench/speedup.mjs [--rounds 3] [--items 1200] [--cpu-ms 15]` writes the figures to bench/results/speedup.json, and
// draws docs/images/speedup.svg. With `--bus mqtt`, the nodes use mosquitto, and the only output file is bench/results/speedup-mqtt.json.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as pause } from 'node:timers/promises';
import { drawLineChart } from '../tools/gossip-scale/plot.mjs';
import { median, withCluster } from './lib/cluster.mjs';
import { readOptions, getResultPath, writeReport } from './lib/report.mjs';

const {
  rounds,
  items,
  'cpu-ms': cpuMs,
  nodes,
  bus,
} = readOptions({ rounds: 3, items: 1200, 'cpu-ms': 15, nodes: '1,2,3,4,5', bus: process.env.DAS_TEST_BUS ?? 'nats' });
const counts = nodes.split(',').map(Number);
const quota = 0.3;
/** Pause after the start of a cluster (ms). With their small quota, the nodes need this time to start their workers. */
const settleMs = 10_000;
const periodUs = 20_000;
const root = '/sys/fs/cgroup/cpu/das-bench';
const repository = join(import.meta.dirname, '..');

function group(index) {
  const path = `${root}/node-${index}`;
  mkdirSync(path, { recursive: true });
  writeFileSync(`${path}/cpu.cfs_period_us`, String(periodUs));
  writeFileSync(`${path}/cpu.cfs_quota_us`, String(periodUs * quota));
  return path;
}

function makeGroups() {
  mkdirSync(root, { recursive: true });
  // Gives the cgroup of the nodes a large share of the CPU. With the default share, all nodes together would get only as much CPU time as
  // one process outside of the cgroup.
  writeFileSync(`${root}/cpu.shares`, '262144');
  return Array.from({ length: Math.max(...counts) }, (_, index) => group(index + 1));
}
function removeGroups() {
  for (let index = 1; index <= Math.max(...counts); index += 1) rmdirSync(`${root}/node-${index}`);
  rmdirSync(root);
}

/**
 * Starts the server of the example, to which the job sends one request. The server runs outside of the cgroups, so it uses no CPU time of a
 * node.
 */
async function dasServer() {
  const program = join(repository, 'examples/das-server/dist/main.js');
  const child = spawn(process.execPath, [program, '--port', '0', '--generate', String(items)], {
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
  throw new Error('the DAS server did not start');
}

const code = {
  text: readFileSync(join(repository, 'examples/das-quality/das_quality.py'), 'utf8'),
  filename: 'das_quality.py',
};
const raw = new Map(counts.map((count) => [count, []]));
makeGroups();
const server = await dasServer();
try {
  for (let round = 1; round <= rounds; round += 1) {
    for (const count of counts) {
      const nodeEnv = (name) => ({ DAS_BENCH_CGROUP: `${root}/${name}` });
      const options = { nodes: count, slots: 1, nodeEnv, program: join(import.meta.dirname, 'lib/limited-node.mjs') };
      const measured = await withCluster({ ...options, env: { VF:process.env.VF, DAS_TEST_BUS: bus, NODE_OPTIONS:'--require /tmp/w/su/pre.cjs '+(process.env.NO??'') } }, async (das) => {
        await pause(settleMs);
        const submission = { code, params: { url: server.url, cpu_ms: cpuMs }, network: true, timeoutMs: 60_000 };
        const fs=await import('node:fs');
const snap=()=>{const o={};for(let i=1;i<=count;i++){const np=fs.readFileSync('/tmp/w/su/pid-node-'+i,'utf8');o['n'+i+' total']=fs.existsSync('/sys/fs/cgroup/cpu/das-bench/node-'+i+'/cpuacct.usage')?fs.readFileSync('/sys/fs/cgroup/cpu/das-bench/node-'+i+'/cpuacct.usage','utf8')/1e6:0;for(const t of fs.readFileSync(`${root}/node-${i}/tasks`,'utf8').trim().split('\n'))try{const k='n'+i+' '+(t==np?'main':fs.existsSync(`/proc/${np}/task/${t}`)?'threads':fs.readFileSync(`/proc/${t}/comm`,'utf8').trim());o[k]=(o[k]??0)+fs.readFileSync(`/proc/${t}/schedstat`,'utf8').split(' ')[0]/1e6}catch{}}return o};
const tog=async()=>{if(!process.env.PROF)return;for(let i=1;i<=count;i++)process.kill(+fs.readFileSync('/tmp/w/su/pid-node-'+i,'utf8'),'SIGUSR2');await pause(5000)};
await tog();const a=snap();const { job, wallMs } = await das.measureJob(submission);const b=snap();await tog();
console.log(Object.keys(b).map(k=>[k,Math.round(b[k]-(a[k]??0))]).filter(x=>x[1]>5).map(x=>x.join(' ')).join(', '));
if(process.env.REP){const {execFileSync}=await import('node:child_process');console.log(JSON.stringify(job).slice(0,2500))}
        return { wallMs, items: job.items.total };
      });
      raw.get(count).push(measured);
      console.log(`round ${round}, N = ${count}: ${(measured.wallMs / 1000).toFixed(1)} s for ${measured.items} items`);
    }
  }
} finally {
  await server.stop();
  removeGroups();
}

