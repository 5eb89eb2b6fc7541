// @tier release
import { runWithGeneratedClient } from '../support/generated-client.js';
import { clusterForTests, shared } from '../support/harness.js';

const running = clusterForTests(shared.twoNodes);

describe('a job in a cluster of three nodes', () => {
  it('can be submitted and read by a client that a third-party generator creates from /openapi.json', async () => {
    // This client would parse NDJSON as a single JSON value, so it requests the result as text.
    const program = `
      const submission = { code: { text: 'def map(x): return x * x' }, input: { items: [1, 2, 3] } };
      const job = await api.submitJob(submission, { wait: '60s' });
      const result = await api.getResults(job.id, {}, { headers: { accept: 'text/plain' } });
      console.log(JSON.stringify([job.state, result]));`;
    expect(JSON.parse(await runWithGeneratedClient(running, program))).toEqual(['succeeded', '1\n4\n9\n']);
  });
});
