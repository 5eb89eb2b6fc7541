// @tier release
import { api } from '@das/contracts';
import { browserForTests, openPage, signIn } from '../support/browser.js';
import { Gate } from '../support/gate.js';
import { clusterForTests } from '../support/harness.js';

const getBrowser = browserForTests();
const running = clusterForTests({ nodes: 1, env: { DAS_JAEGER_URL: 'http://127.0.0.1:16686' } });

it('the page of a job says that its trace is not there yet, and counts items as the trace does', async () => {
  using gate = new Gate();
  const traceId = '4bf92f3577b34da6a3ce929d0e0e4736';
  const headers = { traceparent: `00-${traceId}-00f067aa0ba902b7-01` };
  const upload: object = { ...gate.createJob(), input: { range: [0, 1] } };
  const { id } = await running.node(1).call(api.submitJob, {}, { upload, headers });
  const page = await openPage(getBrowser());
  await page.goto(running.node(1).url);
  await signIn(page, running.cluster.token);
  await page.goto(`${running.node(1).url}/#/jobs/${id}/parts`);
  const remark = page.getByText('trace in Jaeger (not there until the job has ended)');
  await remark.waitFor();

  gate.open();
  await remark.waitFor({ state: 'detached' });
  const link = page.getByRole('link', { name: 'trace in Jaeger' });
  expect(await link.getAttribute('href')).toBe(`http://127.0.0.1:16686/trace/${traceId}`);
  const row = page.getByRole('row').filter({ hasText: 'map:0-1' });
  expect(await row.getByRole('cell').nth(1).textContent()).toBe('1');
});
