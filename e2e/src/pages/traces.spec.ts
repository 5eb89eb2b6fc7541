// @tier ci
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { needs } from '@das/testing/run';
import { until } from '../support/harness.js';
import { Namespace } from '../support/namespace.js';
import { signalAll } from '../support/processes.js';
import { machineForTests } from './machine.js';
import { followSteps, listSteps, readPage } from './page.js';

needs('python', 'jaeger', 'root', 'iproute');

// The guide uses the fixed ports of Jaeger.
const network = new Namespace('reader');
beforeAll(() => network.open());
const openTerminal = machineForTests('true', { network });
afterAll(() => {
  signalAll(network.listProcesses(), 'SIGKILL');
  network.close();
});

it('a reader finds the trace of a job in Jaeger, also after a restart without the variables', async () => {
  const { folder, shell } = openTerminal();
  // Takes the place of `npm install`, which needs a registry.
  symlinkSync('../../clone/node_modules', join(folder, 'node_modules'));
  await followSteps(listSteps(readPage('docs/guides/cluster/traces.md')), folder, shell);
  const request = "curl -sf $(das job last | grep -o 'http.*/trace/.*' | sed s,/trace/,/api/traces/,)";
  await until('Jaeger has the four spans of the script in the trace of its job', async () => {
    const { stdout } = await shell(request);
    return stdout.includes('job spans.mjs') && stdout.match(/"operationName":"simulate"/g)?.length === 4;
  });

  expect(await shell('das down && das up --detach && das run sweep.py --range 0:2')).toMatchObject({ code: 0 });
  await until('Jaeger has the trace', async () => (await shell(request)).stdout.includes('job sweep.py'));
}, 400_000);
