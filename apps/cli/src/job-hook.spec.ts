import { StubCluster, newEndedEvent, progress, sse, view } from './testing/stub-cluster.js';

const createDecision = (outcome: string) => ({
  decision: { id: `j-1-${outcome}`, outcome, decidedAt: '2026-01-01T00:00:01.000Z' },
  functions: { ...view('finalizing').functions, on_success: true, on_failure: true },
});
const hookFailure = {
  code: 'ITEM_RAISED',
  message: "on_success failed: KeyError: 'sink'",
  part: 'hook:0-1~2',
  node: 'node-2',
};
const sink = "  on_success failed: KeyError: 'sink'\n  at: hook, on node-2\n";

describe('the output for a job with a hook', () => {
  const stub = StubCluster.forTests();

  const become = (state: string, more: object): void => {
    const finalizing = { ...newEndedEvent('finalizing'), outcome: 'succeeded' };
    const events = sse(progress, finalizing, {
      ...newEndedEvent(state),
      ...('hookFailure' in more ? { hookFailure } : {}),
    });
    stub.routes['GET /v1/jobs/j-1/events'] = (_, response) => response.end(events);
    stub.routes['GET /v1/jobs/j-1'] = (_, response) => response.end(JSON.stringify(view(state, more)));
  };

  it('reports the running hook and its failure, and the exit code depends only on the outcome', async () => {
    become('succeeded', { ...createDecision('succeeded'), hookFailure });
    const { code, out, err } = await stub.das(['run', 'job.py', '--range', '0:3']);
    expect([code, out]).toEqual([0, '1\n2\n3\n']);
    expect(err).toContain('finalizing: outcome succeeded, on_success runs\n');
    expect(err).toContain(
      `job j-1 succeeded in 1.2 s: 3 items\nwarning: on_success failed; the outcome of the job does not change\n${sink}`,
    );
    expect((await stub.das(['job', 'j-1'])).out).toContain(`\nhook failed\n${sink}`);
    const events = (await stub.das(['job', 'events', 'j-1'])).out;
    expect(events).toContain("succeeded; its hook failed: on_success failed: KeyError: 'sink'");
  });

  it('contains both failures if on_failure also fails', async () => {
    const failure = { code: 'ITEM_RAISED', message: 'boom' };
    become('failed', { ...createDecision('failed'), failure, hookFailure });
    const { code, err } = await stub.das(['run', 'job.py', '--range', '0:3']);
    expect(code).toBe(1);
    expect(err.replace(/^ {2}hint: the job ran in a sandbox.*\n/m, '')).toContain(
      `error: job j-1 failed in 1.2 s\n  boom\nwarning: on_failure failed; the outcome of the job does not change\n${sink}`,
    );
  });

  it('contains the outcome and its decision ID', async () => {
    become('finalizing', createDecision('failed'));
    expect((await stub.das(['job', 'j-1'])).out).toContain(
      'outcome     failed (2026-01-01T00:00:01.000Z); on_failure runs, das.decision_id j-1-failed\n',
    );
    become('succeeded', createDecision('succeeded'));
    expect((await stub.das(['job', 'j-1'])).out).toContain('on_success ran, das.decision_id j-1-succeeded\n');
  });
});
