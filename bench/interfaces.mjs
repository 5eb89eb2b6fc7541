// Counts the one-item jobs per second that 50 callers get through each interface, and writes bench/results/interfaces.json.
// `node bench/interfaces.mjs [--seconds 2]`. Each column changes one thing: the size of the items, the number of nodes, or tracing.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { withFolder } from './lib/cluster.mjs';
import { collectRows, prepareFolder, printRow, withLocalCluster } from './lib/node-peers.mjs';
import { getResultPath, readOptions, writeReport } from './lib/report.mjs';

const { seconds } = readOptions({ seconds: 2 });
const packages = [
  '@nats-io/transport-node@3',
  '@nestjs/core@12',
  '@nestjs/common@12',
  'reflect-metadata@0.2',
  'rxjs@7',
];
const PYTHONPATH = join(import.meta.dirname, '../sdk/python/src');

/** Receives the traces, and drops them. */
const collector = createServer((request, response) => request.resume().on('end', () => response.end()));
await once(collector.listen(0, '127.0.0.1').unref(), 'listening');
const { port } = /** @type {import('node:net').AddressInfo} */ (collector.address());

const clusters = [
  { nodes: 1, sizes: { 'one node': 100, '100 kB': 100_000 }, env: {} },
  { nodes: 3, sizes: { 'three nodes': 100 }, env: {} },
  { nodes: 1, sizes: { traces: 100 }, env: { OTEL_EXPORTER_OTLP_ENDPOINT: `http://127.0.0.1:${port}` } },
];

/** @type {Record<string, Record<string, number>>} */
const rates = {};
await withFolder(async (cwd, signal) => {
  const common = await prepareFolder('node-jobs', packages, { cwd, signal });
  for (const [at, { nodes, sizes, env }] of clusters.entries()) {
    const place = { cwd, signal, env: { ...common, ...env, PYTHONPATH, DAS_HOME: join(cwd, `home-${at}`) } };
    await withLocalCluster(place, nodes, async () => {
      for (const [column, bytes] of Object.entries(sizes))
        await collectRows(['interfaces.mjs', String(seconds), String(bytes)], place, ({ name, rate }) => {
          rates[name] = { ...rates[name], [column]: rate };
        });
    });
  }
});
collector.closeAllConnections();

printRow(
  '',
  clusters.flatMap(({ sizes }) => Object.keys(sizes)),
);
for (const [name, row] of Object.entries(rates)) printRow(name, Object.values(row).map(String));
await writeReport(getResultPath('interfaces.json'), { seconds, rates });
