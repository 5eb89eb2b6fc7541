// @tier ci
// Runs the client of examples/das-quality against the recordings of real servers, without a cluster.
import { needs } from '@das/testing/run';
import { ask, replay, run } from './ask.js';
import {
  cutStream,
  defaultParameters,
  editStep,
  engineDownCase,
  getExecutionId,
  listAnswers,
  longCase,
  mettaParameters,
  readCase,
  recordings,
} from './cases.js';
import { ReplayServer, type Step, type Stream } from './replay-server.js';

needs('websocket-client', 'curl');

it.each(['master', '1.2.0'])('the client of %s repeats no answer after a dropped connection', async (version) => {
  const { query, start, stream } = readCase(version, 'all similarities');
  const { answers } = await replay(query, [...start, cutStream(stream, 2, 'drop'), stream]);
  expect(answers).toEqual(listAnswers([stream]));
});

describe('a stream', () => {
  const { query, start, stream } = longCase;
  const omit = (index: number): Stream => ({ ...stream, messages: stream.messages.toSpliced(index, 1) });
  const forgotten = { ...(recordings['master']!['unknown execution']![1] as Stream), websocket: stream.websocket };

  it('survives any number of drops while it makes progress, with one query', async () => {
    const drops = [0, 2, 1, 3, 2, 4].map((count) => cutStream(stream, count, 'drop'));
    await using server = await ReplayServer.start([...start, ...drops, stream]);
    expect(await ask(`${server.url}/`, query)).toEqual({ answers: listAnswers([stream]), stderr: '' });
    expect(server.requests).toMatchObject([{ params: { count_flag: true } }, { params: { count_flag: false } }]);
    expect(server.cancelled).toEqual([]);
  });

  it.each([
    ['always drops', [cutStream(stream, 2, 'drop')], 'no new answer'],
    ['closes normally without a last status', [cutStream(stream, 4)], 'closed the stream early'],
    ['lacks a chunk in the middle', [omit(2)], 'chunk 2 is missing'],
    ['lacks its last chunk', [omit(3)], 'reports 250 answers, but has sent 200'],
    ['is lost in a restart of the server', [cutStream(stream, 2, 'drop'), forgotten], 'Execution not found'],
    ['has an unknown message', [editStep(stream, '"seq":2', '"seq":"two"')], 'unknown format'],
  ])('is incomplete if it %s', async (_, streams, reason) => {
    expect((await replay(query, [...start, ...streams])).error).toMatch(
      new RegExp(`^The result is incomplete.*${reason}`),
    );
  });

  it('is incomplete if only pings follow its first answers', async () => {
    const { error } = await replay(query, [...start, cutStream(stream, 2, 'silence')], { timeout_s: 0.1 });
    expect(error).toMatch(/incomplete.*no message for 0.1 s.*--param timeout_s=1\./);
  });
});

describe('a query that the job gives up is cancelled', () => {
  const { query, start, stream } = longCase;
  const release = readCase('1.2.0', 'all similarities');

  it.each([
    ['a silence', engineDownCase, engineDownCase.stream, 0.1],
    ['too many drops', longCase, cutStream(stream, 2, 'drop'), 120],
  ])('after %s', async (_, given, failing, timeout_s) => {
    await using server = await ReplayServer.start([...given.start, failing]);
    await ask(server.url, given.query, { timeout_s });
    expect(server.cancelled).toEqual([getExecutionId(failing)]);
  });

  it('on release 1.2.0', async () => {
    await using server = await ReplayServer.start([...release.start, cutStream(release.stream, 1, 'drop')]);
    await ask(server.url, release.query);
    expect(server.cancelled).toEqual([getExecutionId(release.stream)]);
  });

  it('if it is a count that stays silent', async () => {
    const [count, counted] = start as [Step, Stream];
    await using server = await ReplayServer.start([count, cutStream(counted, 1, 'silence')]);
    expect((await ask(server.url, query, { timeout_s: 0.1 })).error).toContain('no message for 0.1 s');
    expect(server.cancelled).toEqual(['exec-count']);
  });

  it('if the caller stops reading', async () => {
    await using server = await ReplayServer.start([...start, stream]);
    const program =
      'import sys, das_query; found = das_query.stream_answers(*sys.argv[1:]); next(found); found.close()';
    expect(await run('/usr/bin/python3', '-Bc', program, server.url, query)).toMatchObject({ code: 0, stderr: '' });
    expect(server.cancelled).toEqual([getExecutionId(stream)]);
  });
});

describe('the request of a query', () => {
  const { query, start, stream } = longCase;
  const failWith = (status: number): Step => ({ ...start[0], status, response: { error: 'the reason' } });

  it('is repeated while the server is busy', async () => {
    expect((await replay(query, [failWith(503), failWith(429), ...start, stream])).answers).toHaveLength(250);
  });

  it.each([
    [503, /not available after 3 attempts: 503.*the reason/],
    [400, /has refused.*the reason/],
    [404, /404.*command router/],
  ])('explains the status %i', async (status, error) => {
    expect((await replay(query, [failWith(status)])).error).toMatch(error);
  });

  it('needs an HTTP URL', async () => {
    expect((await ask('localhost:40009', query)).error).toContain('must begin with http://');
  });

  it('has the options of the user, but only the answers update the attention', async () => {
    const withOptions = (step: Step, options: string) => editStep(step, '"max_answers"', `${options},"max_answers"`);
    const [count, counted, request] = start as [Step, Stream, Step];
    const steps = [withOptions(request, '"context":"zoo","attention_update":1'), withOptions(count, '"context":"zoo"')];
    const options = { context: 'zoo', attention_update: 1 };
    expect((await replay(query, [...steps, counted, stream], { options })).answers).toHaveLength(250);
  });

  it.each(['max_answers', 'max_bundle_size', 'query'])('must not have the option %s', async (name) => {
    expect((await replay(query, [], { options: { [name]: 1 } })).error).toContain(`The job sets ${name} itself`);
  });

  it.each([
    ['(Label 50% $b)', 'cannot find 50%'],
    ['(Label "%a" $b)', 'cannot find "%a"'],
    ['(Label %a $b) ; 100%', 'command router'],
  ])('may have a percent sign only for a variable: %s', async (text, error) => {
    expect((await replay(text, [])).error).toContain(error);
  });
});

describe('the shared parameters of release 1.2.0', () => {
  const limited = editStep(mettaParameters, 'max_answers: 0', 'max_answers: 3');
  const counting = editStep(mettaParameters, 'count_flag: false', 'count_flag: true');

  it('change only if the user runs the commands in the error', async () => {
    const { query, start } = readCase('1.2.0', 'all similarities', [defaultParameters]);
    const changes = ['set parameters', 'set the second parameter'].flatMap((name) => recordings['1.2.0']![name]!);
    await using server = await ReplayServer.start([...start, ...changes]);
    const [, ...commands] = (await ask(server.url, query)).error!.split('\n');
    expect(server.requests).toMatchObject([start[0].request, defaultParameters.request]);
    const { stdout } = await run('sh', '-c', commands.join('\n'));
    expect(stdout).toMatch(/updated: 'use_metta_as_query_tokens'.*updated: 'populate_metta_mapping'/);
  });

  it.each([
    ['limit the answers', [limited], 'param max_answers 0'],
    ['only count the answers', [counting], 'param count_flag false'],
    ['change after the first check', [mettaParameters, limited], 'param max_answers 0'],
  ])('stop the job if they %s', async (_, parameters, command) => {
    const { query, start, stream } = readCase('1.2.0', 'all similarities', parameters);
    expect((await replay(query, [...start, stream])).error).toContain(command);
  });

  it('must equal the options of the user', async () => {
    const { query, start, stream } = readCase('1.2.0', 'all similarities');
    const askWith = (options: object) => {
      const refusal = editStep(start[0], '"max_answers"', `${JSON.stringify(options).slice(1, -1)},"max_answers"`);
      return replay(query, [refusal, ...start, stream], { options });
    };
    expect((await askWith({ context: 'context', elitism_rate: 0.01 })).answers).toHaveLength(14);
    expect((await askWith({ context: 'zoo' })).error).toContain('param context zoo');
    expect((await askWith({ colour: 1 })).error).toContain('has no parameter colour');
  });
});

it('only split needs websocket-client, and its error has the command that installs it', async () => {
  // With -S, Python finds no installed package.
  const program = 'import sys, das_quality; print("loaded"); sys.modules["das"] = sys; next(das_quality.split({}))';
  expect(await run('/usr/bin/python3', '-SBc', program)).toMatchObject({
    stdout: 'loaded\n',
    stderr: expect.stringContaining('/usr/bin/python3 -m pip install websocket-client'),
  });
});
