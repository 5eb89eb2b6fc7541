// Makes 200,000 calls of 2 KB in about seven minutes, so the pool replaces its session several times. Prints a sample after every 20,000.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '@das-node/client';

const das = await connect();
const pool = das.pool((text) => text);
const startedAt = performance.now();

function takeSample(calls) {
  globalThis.gc?.();
  // The write-ahead log has its own limit, so only the tables and indexes count.
  const size = execFileSync('sh', ['-c', 'du -sm $(find "$DAS_HOME/postgres" -type d -name base)']).toString();
  const { jobs } = JSON.parse(execFileSync('das', ['jobs', '--all', '--json']).toString());
  return {
    calls,
    seconds: Math.round((performance.now() - startedAt) / 1000),
    heapMb: Math.round(process.memoryUsage().heapUsed / 1e5) / 10,
    databaseMb: Number.parseInt(size, 10),
    storedJobs: jobs.length,
  };
}

for (let calls = 100; calls <= 200_000; calls += 100) {
  const texts = Array.from({ length: 100 }, () => randomBytes(1_000).toString('hex'));
  const [results] = await Promise.all([Promise.all(texts.map((text) => pool.run(text))), sleep(200)]);
  assert.deepEqual(results, texts);
  if (calls % 20_000 === 0) console.log(JSON.stringify(takeSample(calls)));
}
await das.close();
