// @tier ci
// Runs examples/das-quality/das_query.py against the recordings of real servers, without a cluster.
import { needs } from '@das/testing/run';
import { startProcess } from '../support/command-line.js';
import {
  cutStream,
  defaultParameters,
  editStep,
  exampleFolder,
  listAnswers,
  longCase,
  mettaParameters,
  readCase,
  recordings,
} from './cases.js';
import { ReplayServer, type Step, type Stream } from './replay-server.js';

needs('websocket-client', 'curl');

const run = (...words: string[]) => startProcess(words, exampleFolder, process.env).ended;

/** Resolves with all answers, or with the message of the error. `setup` is Python code that runs first. */
async function ask(url: string, query: string, setup = ''): Promise<unknown> {
  const program = `import json, sys, das_query
das_query.PAUSES_S = (0, 0, 0)
${setup}
try:
    print(json.dumps(list(das_query.stream_answers(*sys.argv[1:]))))
except das_query.QueryError as error:
    print(json.dumps(str(error)))`;
  const { stdout, stderr } = await run('/usr/bin/python3', '-Bc', program, url, query);
  expect(stderr).toBe('');
  return JSON.parse(stdout);
}

async function replay(query: string, steps: readonly Step[], setup?: string): Promise<unknown> {
  await using server = await ReplayServer.start(steps);
  return await ask(server.url, query, setup);
}

describe.each([
  ['master', ['all similarities', 'one variable', 'and', 'or', 'no answer']],
  ['1.2.0', ['all similarities', 'one variable', 'no answer']],
] as const)('the client of %s', (version, names) => {
  it.each(names)('returns the answers of the case "%s"', async (name) => {
    const { query, start, stream } = readCase(version, name);
    expect(await replay(query, [...start, stream])).toEqual(listAnswers([stream]));
  });

  it('repeats no answer after a dropped connection', async () => {
    const { query, start, stream } = readCase(version, 'all similarities');
    expect(await replay(query, [...start, cutStream(stream, 2, 'drop'), stream])).toEqual(listAnswers([stream]));
  });
});

it.each([
  ['master', 'invalid MeTTa', /has failed.*MettaParser error/s],
  ['1.2.0', 'invalid MeTTa', /has failed.*MettaParser error/s],
  ['master', 'cancelled', /was cancelled/],
  ['master', 'count_flag', /answers without MeTTa: \["14"\]/],
  ['1.2.0', 'without populate_metta_mapping', /answers without MeTTa/],
] as const)('the client of %s fails in the case "%s"', async (version, name, error) => {
  const { query, start, stream } = readCase(version, name);
  expect(await replay(query, [...start, stream])).toMatch(error);
});

describe('a stream', () => {
  const { query, start, stream } = longCase;
  const omit = (index: number): Stream => ({ ...stream, messages: stream.messages.toSpliced(index, 1) });
  const forgotten = { ...(recordings.master['unknown execution']![1] as Stream), websocket: stream.websocket };

  it('survives any number of drops while it makes progress, with one query', async () => {
    const drops = [0, 2, 1, 3, 2, 4].map((count) => cutStream(stream, count, 'drop'));
    await using server = await ReplayServer.start([...start, ...drops, stream]);
    expect(await ask(`${server.url}/`, query)).toEqual(listAnswers([stream]));
    expect(server.requests).toHaveLength(1);
  });

  it.each([
    ['always drops', [cutStream(stream, 2, 'drop')], 'no new answer'],
    ['closes normally without a last status', [cutStream(stream, 4)], 'closed the stream early'],
    ['lacks a chunk in the middle', [omit(2)], 'chunk 2 is missing'],
    ['lacks its last chunk', [omit(3)], 'reports 250 answers, but has sent 200'],
    ['is lost in a restart of the server', [cutStream(stream, 2, 'drop'), forgotten], 'Execution not found'],
    ['has an unknown message', [editStep(stream, '"seq":2', '"seq":"two"')], 'unknown format'],
  ])('is incomplete if it %s', async (_, streams, reason) => {
    expect(await replay(query, [...start, ...streams])).toMatch(new RegExp(`^The result is incomplete.*${reason}`));
  });

  it('is incomplete if it stays silent', async () => {
    const steps = [...start, cutStream(stream, 2, 'silence')];
    expect(await replay(query, steps, 'das_query.SILENCE_TIMEOUT_S = 0.05')).toMatch(/incomplete.*timed out/);
  });
});

describe('the request of a query', () => {
  const { query, start, stream } = longCase;
  const failWith = (status: number): Step => ({ ...start[0]!, status, response: { error: 'the reason' } });

  it('is repeated while the server is busy', async () => {
    expect(await replay(query, [failWith(503), failWith(429), ...start, stream])).toHaveLength(250);
  });

  it.each([
    [503, /not available after 3 attempts: 503.*the reason/],
    [400, /has refused.*the reason/],
    [404, /404.*command router/],
  ])('explains the status %i', async (status, error) => {
    expect(await replay(query, [failWith(status)])).toMatch(error);
  });

  it('needs an HTTP URL', async () => {
    expect(await ask('localhost:40009', query)).toContain('must begin with http://');
  });
});

describe('the shared parameters of release 1.2.0', () => {
  const limited = editStep(mettaParameters, 'max_answers: 0', 'max_answers: 3');
  const counting = editStep(mettaParameters, 'count_flag: false', 'count_flag: true');

  it('change only if the user runs the commands in the error', async () => {
    const { query, start } = readCase('1.2.0', 'all similarities', [defaultParameters]);
    const changes = ['set parameters', 'set the second parameter'].flatMap((name) => recordings['1.2.0'][name]!);
    await using server = await ReplayServer.start([...start, ...changes]);
    const [, ...commands] = String(await ask(server.url, query)).split('\n');
    expect(server.requests).toEqual([start[0]!.request, defaultParameters.request]);
    const { stdout } = await run('sh', '-c', commands.join('\n'));
    expect(stdout).toMatch(/updated: 'use_metta_as_query_tokens'.*updated: 'populate_metta_mapping'/);
  });

  it.each([
    ['limit the answers', [limited], 'param max_answers 0'],
    ['only count the answers', [counting], 'param count_flag false'],
    ['change after the first check', [mettaParameters, limited], 'param max_answers 0'],
  ])('stop the job if they %s', async (_, parameters, command) => {
    const { query, start, stream } = readCase('1.2.0', 'all similarities', parameters);
    expect(await replay(query, [...start, stream])).toContain(command);
  });
});

it('only split needs websocket-client, and its error has the command that installs it', async () => {
  // With -S, Python finds no installed package.
  const program = 'import das_quality; print("loaded"); next(das_quality.split({}))';
  expect(await run('/usr/bin/python3', '-SBc', program)).toMatchObject({
    stdout: 'loaded\n',
    stderr: expect.stringContaining('/usr/bin/python3 -m pip install websocket-client'),
  });
});
