import { once } from 'node:events';
import { join } from 'node:path';
import type { INestApplication } from '@nestjs/common';
import { WebSocket } from 'ws';
import { AtomTable } from './core/atom-table.js';
import { bundleBytesDefault } from './core/bundles.js';
import { parseMetta } from './core/metta.js';
import { createServer } from './das-server.module.js';
import { executionsMax, ExecutionsService, runningMax } from './executions/executions.service.js';
import { buildTable } from './knowledge-base.js';
import {
  type Exchange,
  listAnswers,
  readRecording,
  type RecordedMessage,
  type RecordedRequest,
  type RecordedStream,
} from './testing/recordings.js';

const recording = readRecording('master');
const similarities = recording['all similarities']!;
const animals = buildTable({ files: [join(__dirname, '../animals.metta')], similarities: 0, seed: 1 });
/** With this latency, a query runs until it is cancelled. */
const foreverMs = Infinity;
const idPattern = /exec-\w{32}/g;
let app: INestApplication;

async function startServer(table = animals, latencyMs = 0): Promise<void> {
  app = await createServer({ table, latencyMs, bundleBytesMax: bundleBytesDefault });
  await app.listen(0, '127.0.0.1');
}

afterEach(() => app.close());

async function sendRequest({ method, path, request }: RecordedRequest): Promise<RecordedRequest> {
  const reply = await fetch((await app.getUrl()) + path, { method, body: JSON.stringify(request) });
  const isJson = reply.headers.get('content-type')?.includes('json');
  return { method, path, request, status: reply.status, response: await (isJson ? reply.json() : reply.text()) };
}

async function readStream(websocket: string): Promise<RecordedStream> {
  const socket = new WebSocket((await app.getUrl()) + websocket);
  const messages: RecordedMessage[] = [];
  socket.on('message', (data: Buffer) => messages.push(JSON.parse(data.toString()) as RecordedMessage));
  const [code, reason] = (await once(socket, 'close')) as [number, Buffer];
  return { websocket, messages, close: { code, reason: reason.toString() } };
}

/** Acts as the client of a recording, and returns the exchanges with this server. */
async function repeat(recorded: readonly Exchange[]): Promise<Exchange[]> {
  const exchanges: Exchange[] = [];
  for (const exchange of recorded) {
    const id = JSON.stringify(exchanges).match(idPattern)?.[0] ?? '';
    if ('websocket' in exchange) exchanges.push(await readStream(exchange.websocket.replace(idPattern, id)));
    else exchanges.push(await sendRequest({ ...exchange, path: exchange.path.replace(idPattern, id) }));
  }
  return exchanges;
}

/** Removes the IDs, the times and the wording of errors, and replaces each list of answers by its length. */
const toOutline = (exchanges: readonly Exchange[]): unknown =>
  JSON.parse(JSON.stringify(exchanges).replace(idPattern, 'ID'), (key, value: unknown) => {
    if (key === 'answers') return (value as unknown[]).length;
    return ['duration_ms', 'error', 'error_message', 'message', 'reason'].includes(key) ? typeof value : value;
  });

const sortAnswers = (exchanges: readonly Exchange[]) =>
  listAnswers(exchanges).sort((one, other) => String(one.handles).localeCompare(String(other.handles)));

async function expectSameReplies(recorded: readonly Exchange[]): Promise<Exchange[]> {
  const exchanges = await repeat(recorded);
  expect(toOutline(exchanges)).toEqual(toOutline(recorded));
  expect(sortAnswers(exchanges)).toEqual(sortAnswers(recorded));
  return exchanges;
}

const listExpressions = (exchanges: readonly Exchange[]): string[] =>
  listAnswers(exchanges).flatMap((answer) => answer.metta_expressions.flat());

function createTable(expressions: readonly string[]): AtomTable {
  const table = new AtomTable();
  for (const expression of parseMetta(expressions.join(' '))) table.add(expression);
  return table;
}

describe('the server replies as the recorded master does', () => {
  const {
    'the same stream, read again after its end': again = [],
    '250 answers, from another knowledge base': many = [],
    max_answers: limited = [],
    cancelled = [],
    ...others
  } = recording;

  it.each(Object.entries(others))('in the case "%s"', async (_, recorded) => {
    await startServer();
    await expectSameReplies(recorded);
  });

  it('to a second reader of a stream', async () => {
    await startServer();
    const [, first, , second] = await expectSameReplies([...similarities, ...again]);
    expect(second).toEqual(first);
  });

  it('with several chunks', async () => {
    await startServer(createTable(listExpressions(many)));
    await expectSameReplies(many);
  });

  it('with max_answers, which selects any of the answers', async () => {
    await startServer();
    const exchanges = await repeat(limited);
    expect(toOutline(exchanges)).toEqual(toOutline(limited));
    expect(listAnswers(similarities)).toEqual(expect.arrayContaining(listAnswers(exchanges)));
  });

  it('to a cancellation', async () => {
    await startServer(animals, foreverMs);
    await expectSameReplies(cancelled);
  });
});

describe('the server has the faults and the rules of the recorded master', () => {
  const { andnot = [], chain = [], ...refused } = readRecording('operators');

  it.each(Object.entries(refused))('refuses the case "%s"', async (_, recorded) => {
    await startServer();
    await expectSameReplies(recorded);
  });

  it.each([[andnot], [chain]])('says which operators it lacks', async (recorded) => {
    await startServer();
    expect(JSON.stringify(await repeat(recorded))).toContain('lacks the operators andnot and chain');
  });

  it('finds no string with a percent sign', async () => {
    const cases = Object.values(readRecording('percent-sign'));
    await startServer(createTable(listExpressions(cases.flat())));
    for (const recorded of cases) await expectSameReplies(recorded);
  });

  it('loses a large bundle, but counts its answers, and sends them in small bundles', async () => {
    const [lost = [], counted = []] = Object.values(readRecording('lost-answers'));
    const arrived = listExpressions(lost);
    const others = Array.from({ length: 1_000 }, (_, index) => arrived[0]!.replace(/"t\d+"/, `"u${index}"`));
    await startServer(createTable([...others, ...arrived]));
    await expectSameReplies(lost);
    await expectSameReplies(counted);
    const small = JSON.stringify(lost).replace('"max_answers"', '"max_bundle_size":100,$&');
    expect(listAnswers(await repeat(JSON.parse(small) as Exchange[]))).toHaveLength(1_002);
  });

  it('sends only pings while its engine is down', async () => {
    const [start, stream, status] = Object.values(readRecording('engine-down'))[0] as [
      RecordedRequest,
      RecordedStream,
      RecordedRequest,
    ];
    await startServer(animals, foreverMs);
    const intervals = jest.spyOn(globalThis, 'setInterval');
    const id = JSON.stringify(await sendRequest(start)).match(idPattern)![0];
    const socket = new WebSocket((await app.getUrl()) + stream.websocket.replace(idPattern, id));
    const messages: RecordedMessage[] = [];
    socket.on('message', (data: Buffer) => messages.push(JSON.parse(data.toString()) as RecordedMessage));
    await once(socket, 'message');
    const [sendPing] = intervals.mock.calls.findLast(([, ms]) => ms === 30_000)!;
    intervals.mockRestore();
    sendPing();
    await once(socket, 'ping');
    const reply = await sendRequest({ ...status, path: status.path.replace(idPattern, id) });
    expect(toOutline([{ ...stream, messages }, reply])).toEqual(toOutline([stream, status]));
    socket.terminate();
  });
});

describe('the limits of the server', () => {
  const withQuery = (query: string): Exchange[] =>
    JSON.parse(JSON.stringify(similarities).replace('(Similarity $v1 $v2)', query)) as Exchange[];

  it('end a query with too many answers before it sends any', async () => {
    await startServer();
    const exchanges = await repeat(withQuery('(and (and ($a $b $c) ($d $e $f)) (and ($g $h $i) ($j $k $l)))'));
    expect(listAnswers(exchanges)).toEqual([]);
    expect(exchanges[2]).toMatchObject({ response: { error_message: expect.stringContaining('100000 answers') } });
  });

  it('refuse a large request', async () => {
    await startServer();
    expect(await repeat(withQuery('a'.repeat(20_000)).slice(0, 1))).toMatchObject([{ status: 413 }]);
  });

  it('refuse a query while too many are running', async () => {
    await startServer(animals, foreverMs);
    const exchanges = await repeat(Array.from({ length: runningMax + 1 }, () => similarities[0]!));
    expect(exchanges.slice(-2)).toMatchObject([{ status: 202 }, { status: 503 }]);
  });

  it('remove the oldest execution that has ended', async () => {
    await startServer();
    const executions = app.get(ExecutionsService);
    const [first, second] = Array.from({ length: executionsMax + 1 }, () => executions.start({}));
    expect(() => executions.get(first!.id)).toThrow('unknown');
    expect(executions.get(second!.id)).toBe(second);
  });
});
