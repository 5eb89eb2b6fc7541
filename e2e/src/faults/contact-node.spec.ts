// @tier release
import { Gate, waitForHeldParts } from '../support/gate.js';
import { clusterForTests, lines, script, until, waitForEnd } from '../support/harness.js';
import type { Rest } from '../support/rest.js';
import { expectCompleteResult, findRoles, parseNodeNumber, work } from './work.js';

describe('a job whose node is killed', () => {
  const running = clusterForTests({ detectors: 'real', env: { DAS_INITIAL_CONFIG: 'election-preempt=off' } });
  let contact: string;
  let watcher: Rest;
  beforeEach(async () => {
    const { leader, others } = await findRoles(running.node(1));
    contact = others[0];
    watcher = running.node(parseNodeNumber(leader));
  });
  afterEach(() => running.cluster.getNode(contact).restart());

  it('returns its results from another node if the contact node is killed', async () => {
    using gate = new Gate();
    const job = work(160, 0);
    const { id } = await running.node(parseNodeNumber(contact)).submit({ ...job.submission, ...gate.createJob(16) });
    await waitForHeldParts(watcher, id, contact, 16);
    await running.cluster.getNode(contact).kill('SIGKILL');
    gate.open();
    await waitForEnd(watcher, id);
    await expectCompleteResult(watcher, id, job);
  });

  it('continues split on another node if the contact node is killed during split', async () => {
    using gate = new Gate();
    const text = `import os, time
def split(params):
    for n in range(200):
        if n < 60: time.sleep(0.05)
        if n == 199:
            ${gate.wait}
        yield n
def map(item):
    return item * 2
`;
    const { id } = await running.node(parseNodeNumber(contact)).submit({ code: script(text), ...gate.options });
    await until('split runs on the contact node and some items are committed', async () => {
      const split = (await watcher.liveParts(id, contact)).find(({ part }) => part === 'split:0-1');
      return split !== undefined && (await watcher.view(id)).items.committed > 20;
    });
    await running.cluster.getNode(contact).kill('SIGKILL');
    gate.open();
    expect(await waitForEnd(watcher, id)).toMatchObject({ state: 'succeeded', generation: 1 });
    expect(await watcher.results(id)).toBe(lines(200, (n) => n * 2));
  });
});
