// @tier ci
import type { ServerResponse } from 'node:http';
import { SystemClock } from '@das/platform/basics';
import { explainAfterMs } from './client/wait-notes.js';
import { StubCluster, newEndedEvent, sse, view } from './testing/stub-cluster.js';

describe('a command that waits', () => {
  const stub = StubCluster.forTests();
  const waiting = { code: 'slots', text: 'All 2 slots are busy.' };
  const items = { total: 3, final: true, committed: 0, failed: 0 };
  const ended = view('succeeded', { command: { exitCode: 0 } });

  // The tests need not wait for the real time before a note.
  beforeEach(() => {
    const callAfter = SystemClock.prototype.callAfter.bind(new SystemClock());
    const shorten: typeof callAfter = (ms, fire) => callAfter(ms === explainAfterMs ? 1 : ms, fire);
    jest.spyOn(SystemClock.prototype, 'callAfter').mockImplementation(shorten);
  });
  afterEach(() => jest.restoreAllMocks());

  /**
   * Runs a command whose request `route` gets its `body` only after the command has searched for a reason five times. Returns its notes
   * about waiting.
   */
  async function waitIn(
    words: string,
    route: string,
    body: string,
    reasons: string[],
    job: () => object,
    first?: string,
  ) {
    let held: ServerResponse | undefined;
    let checks = 0;
    stub.routes[route] = (_, response) => {
      held = response;
      if (first !== undefined) response.write(first);
    };
    stub.routes['GET /v1/jobs/j-1/output?follow=1'] ??= (_, response) => response.end();
    stub.routes['GET /v1/jobs/j-1'] = (_, response) => response.end(JSON.stringify(checks < 5 ? job() : ended));
    stub.routes['GET /health/ready'] = (_, response) => {
      const shown = held === undefined || checks >= 5 ? [] : reasons;
      const annotations = shown
        .map((one) => one.split(': '))
        .map(([component, quote]) => ({ code: 'outage', component, quote }));
      response.writeHead(shown.length === 0 ? 200 : 503).end(JSON.stringify({ reasons: shown, annotations }));
      if (held !== undefined && ++checks === 5) held.end(body);
    };
    const { code, err } = await stub.das(words.split(' '));
    expect(code).toBe(0);
    return err.split('\n').filter((line) => line.startsWith('note: waiting'));
  }
  const events = 'GET /v1/jobs/j-1/events';
  const end = sse(newEndedEvent('succeeded'));
  const commands = [
    ['run job.py --range 0:3', events, end],
    ['exec -- x', 'GET /v1/jobs/j-1/output?follow=1', ''],
    ['results j-1', events, end],
    ['results j-1 --follow', 'GET /v1/jobs/j-1/results?follow=1', ''],
    ['logs -f j-1', 'GET /v1/jobs/j-1/logs?follow=1', ''],
    ['job events -f j-1', events, end],
  ];

  it.each(commands)('reports once that all slots are busy: das %s', async (words, route, body) => {
    const notes = await waitIn(words, route, body, [], () => view('running', { items, waiting }));
    expect(notes).toEqual(['note: waiting: All 2 slots are busy.']);
  });

  it.each([
    ['run job.py --range 0:3', events, end],
    ['run job.py --range 0:3', 'POST /v1/jobs', JSON.stringify(view('running'))],
    ['exec -- x', 'POST /v1/jobs', JSON.stringify(view('running'))],
  ])('reports once that NATS is unavailable: das %s, during %s', async (words, route, body) => {
    const notes = await waitIn(words, route, body, ['bus: not connected'], () => view('running'));
    expect(notes).toEqual(['note: waiting: The node has no connection to the message bus.']);
  });

  it('does not repeat a reason that the scheduler has announced', async () => {
    const note = { event: 'note', job: 'j-1', at: 1, message: `no node can run this job now. ${waiting.text}` };
    // The reason appears only after the command has had two rounds to read the note.
    let asked = 0;
    const job = () => view('running', { items, ...(++asked > 2 && { waiting }) });
    expect(await waitIn('run job.py --range 0:3', events, end, [], job, sse(note))).toEqual([]);
  });

  it('prints no note while the job has slots whose workers start', async () => {
    const job = () => view('running', { items, waiting: { ...waiting, used: 2 } });
    expect(await waitIn('run job.py --range 0:3', events, end, [], job)).toEqual([]);
  });

  const broken = 'executor: workers do not start';
  it('reports that its node cannot start workers', async () => {
    const notes = await waitIn('run job.py --range 0:3', events, end, [broken], () => view('running', { items }));
    expect(notes).toEqual([`note: waiting: ${broken}`]);
  });

  let committed = 0;
  it.each([
    ['an item runs', () => ({ items, running: [{ step: 'map', item: 1, part: 'map:0-3', node: 'node-1', ms: 1 }] })],
    ['items finish', () => ({ items: { ...items, committed: ++committed } })],
  ])('prints no note while %s, although the job could use more slots and one node is broken', async (_, more) => {
    expect(
      await waitIn('run job.py --range 0:3', events, end, [broken], () => view('running', { waiting, ...more() })),
    ).toEqual([]);
  });
});
