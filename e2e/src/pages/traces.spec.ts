// @tier release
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
  await followSteps(listSteps(readPage('docs/guides/cluster/traces.md')), folder, shell);
  expect(await shell('das down && das up --detach && das run sweep.py --range 0:2')).toMatchObject({ code: 0 });
  const request = "curl -sf $(das job last | grep -o 'http.*/trace/.*' | sed s,/trace/,/api/traces/,)";
  await until('Jaeger has the trace', async () => (await shell(request)).stdout.includes('job sweep.py'));
}, 400_000);
