import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { toDurationMs } from '@das/kernel';
import { SystemClock } from '@das/platform/basics';
import { StubCluster, newEndedEvent, sse, view } from '../testing/stub-cluster.js';

const stub = StubCluster.forTests();
const run = (...flags: string[]) => stub.das(['run', 'job.py', '--range', '0:3', ...flags]);
const serve = (route: string, body: unknown): void => {
  stub.routes[route] = (request, response) => request.resume().on('end', () => response.end(JSON.stringify(body)));
};

it('a hangup ends das run with the command that resumes it, and does not cancel the job', async () => {
  stub.routes['GET /v1/jobs/j-1/events'] = (_, response) => (stub.interrupt?.('SIGHUP'), response.end());
  const { code, err } = await run('--output', 'r', '--output-dir', 'out');
  expect({ code, err }).toEqual({
    code: 129,
    err: expect.stringContaining(': das results j-1 --output r --output-dir out\n'),
  });
  expect(stub.requests).not.toContain('/v1/jobs/j-1');
});

describe('das results after das run --detach', () => {
  /** Returns the absolute path of the output. */
  async function detach(output: string, owner = 'ann'): Promise<string> {
    expect((await run('--detach', '--output', output)).err).toContain(`das results j-1 --output ${output}\n`);
    serve('GET /v1/jobs/j-1/submission', JSON.parse(/^\{.*"origin".*/m.exec(stub.uploads[0] ?? '')?.[0] ?? ''));
    serve('GET /v1/jobs/j-1', view('succeeded', { owner, createdAt: '2020-01-01T00:00:00.000Z' }));
    serve('GET /v1/session', { user: 'ann' });
    return join(stub.cwd, output);
  }
  const resume = async (...flags: string[]) =>
    expect(await stub.das(['results', 'j-1', ...flags])).toMatchObject({ code: 0, out: '1\n2\n3\n' });

  it('writes the file once, and still prints the result to a pipe', async () => {
    const path = await detach('r');
    await resume();
    expect(readFileSync(path, 'utf8')).toBe('1\n2\n3\n');
    writeFileSync(path, 'edited');
    await resume();
    expect(readFileSync(path, 'utf8')).toBe('edited');
  });

  it.each([
    ['the job of another user', 'r', 'bob', []],
    ['a hidden path', '.profile', 'ann', []],
    ['another destination', 'r', 'ann', ['--output', '-']],
  ])('writes no file for %s', async (_, output, owner, flags) => {
    const path = await detach(output, owner);
    await resume(...flags);
    expect(existsSync(path)).toBe(false);
  });
});

describe('das run during an outage of an hour', () => {
  /** Each request for the events fails and takes ten minutes, until the hour is over. */
  function startOutage(onMinute: (minute: number) => void = () => undefined): void {
    let minute = 0;
    const callAfter = SystemClock.prototype.callAfter.bind(new SystemClock());
    jest
      .spyOn(SystemClock.prototype, 'callAfter')
      .mockImplementation((ms, fire) => callAfter(ms < 1_000 ? 0 : ms, fire));
    jest.spyOn(SystemClock.prototype, 'monotonic').mockImplementation(() => toDurationMs(minute * 60_000));
    stub.routes['POST /v1/jobs/j-1/cancel'] = () => undefined;
    stub.routes['GET /v1/jobs/j-1/events'] = (_, response) => {
      onMinute((minute += 10));
      if (minute > 60) response.end(sse(newEndedEvent('succeeded')));
      else response.destroy();
    };
  }
  afterEach(() => jest.restoreAllMocks());

  it('says once that it waits, and then prints the result', async () => {
    startOutage();
    const { code, out, err } = await run();
    expect(code).toBe(0);
    expect(out).toBe('1\n2\n3\n');
    expect(err.match(/no node responds.*waiting until/g)?.length).toBe(1);
  });

  it('ends after Ctrl-C, and says that the job is not cancelled', async () => {
    startOutage((minute) => minute === 40 && stub.interrupt?.());
    expect(await run()).toMatchObject({
      code: 130,
      err: expect.stringMatching(/later with `das cancel j-1`.*`das results j-1`/),
    });
  });

  it('ends after the deadline of the job', async () => {
    serve('POST /v1/jobs', view('running', { deadlineAt: '2020-01-01T00:00:00.000Z' }));
    startOutage();
    expect(await run()).toMatchObject({ code: 1, err: expect.stringContaining('lost the connection') });
  });
});
