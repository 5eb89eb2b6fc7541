// @tier release
import { join } from 'node:path';
import { listMessages, serviceNames } from '@das/contracts';
import { createTestFolder } from '@das/testing/folder';
import { type Msg, connect } from '@nats-io/transport-node';
import { runDas } from '../support/command-line.js';
import { clusterForTests, script } from '../support/harness.js';
import { readLines } from '../support/processes.js';
import { document, findMessage, listDifferences } from './asyncapi.js';

const folder = createTestFolder();
const recordFile = join(createTestFolder(), 'record');
const running = clusterForTests({
  nodes: 2,
  // Requests within one process would not pass the broker.
  split: true,
  env: { DAS_NODE_PROGRAM: join(__dirname, 'recording-node.mjs'), MESSAGE_RECORD: recordFile },
});

/** Returns the messages that the document lists for a service, including the messages that all services share. */
function listDocumented(service: string, action: 'receive' | 'send'): string[] {
  const pattern = new RegExp(`^(?:${service}|every-service)\\.${action}\\.`);
  const ids = Object.keys(document.operations).filter((id) => pattern.test(id));
  return ids.map((id) => document.channels[id.replace(pattern, '')]!.title);
}

/** The requests that every service handles have `*` in place of the service. */
function toGeneralName(name: string): string {
  const general = name.replace(/^[\w-]+/, '*');
  return listMessages().some((one) => one.name === general) ? general : name;
}

function listRecorded(service: string, use: 'handles' | 'sends'): string[] {
  const prefix = `${service} ${use} `;
  const lines = readLines(recordFile).filter((line) => line.startsWith(prefix));
  return lines.map((line) => line.slice(prefix.length)).map(toGeneralName);
}

const subtract = (names: string[], others: string[]): string[] => names.filter((name) => !others.includes(name));
const isRequest = (name: string): boolean =>
  listMessages().some((one) => one.name === name && one.kind === 'operation');

const traffic: Msg[] = [];

/** Runs jobs that succeed, fail, reduce and are cancelled, and reads the state of the cluster. */
async function useCluster(): Promise<void> {
  const run = (line: string) => runDas(running, folder, ...line.split(' '));
  const code = script(
    'def map(n):\n    print(n)\n    return [n] * 20\ndef gather(rows):\n    return len(list(rows))\n',
  );
  expect(await running.runJob({ code, input: { range: [0, 5_000] } })).toMatchObject({ state: 'succeeded' });
  await run('run false ::: a');
  for (const line of [
    'run echo ::: a b',
    'exec echo hello',
    'run --detach sleep ::: 600',
    'cancel last',
    'status',
    'jobs',
    'nodes',
  ])
    expect({ line, ...(await run(line)) }).toMatchObject({ code: 0 });
  for (const line of [
    'doctor',
    'logs --node node-2',
    'token create ann',
    'node drain node-2',
    'config set job-retention 3d',
    'node remove nobody',
  ])
    await run(line);
}

beforeAll(async () => {
  const nats = await connect({ servers: running.cluster.natsUrl, token: running.cluster.token });
  try {
    nats.subscribe('>', { callback: (_, message) => void traffic.push(message) });
    await nats.flush();
    await useCluster();
  } finally {
    await nats.close();
  }
}, 400_000);

it('the AsyncAPI document describes the subject, the headers and the payload of all traffic of a cluster', () => {
  const requests = new Map(traffic.map(({ reply, subject }) => [reply, findMessage(subject)]));
  const seen = new Set<string>();
  const differences = traffic.flatMap((message) => {
    const isReply = message.subject.startsWith('_INBOX.');
    // The recording can begin between a request and its reply.
    if (isReply && requests.get(message.subject) === undefined) return [];
    const replyId = message.headers?.has('das-error') ? 'error' : `${requests.get(message.subject)}.reply`;
    const id = isReply ? replyId : findMessage(message.subject);
    if (id === undefined) return `unknown subject ${message.subject}`;
    seen.add(id);
    return listDifferences(id, message);
  });
  expect(new Set(differences)).toEqual(new Set());
  expect([...seen]).toEqual(
    expect.arrayContaining(['error', 'execution.assign', 'store.commit-part.reply', 'store.job-ended']),
  );
  expect(seen.size).toBeGreaterThan(80);
});

describe.each(serviceNames)('the AsyncAPI document and a running %s', (service) => {
  it('agree on the requests that it handles', () => {
    const documented = listDocumented(service, 'receive');
    const recorded = listRecorded(service, 'handles');
    expect(new Set(documented.filter(isRequest))).toEqual(new Set(recorded.filter(isRequest)));
  });

  // A service uses some messages only in rare situations, so the document may list more.
  it('have no message that only the service knows', () => {
    expect(listRecorded(service, 'sends')).not.toEqual([]);
    expect(subtract(listRecorded(service, 'sends'), listDocumented(service, 'send'))).toEqual([]);
    expect(subtract(listRecorded(service, 'handles'), listDocumented(service, 'receive'))).toEqual([]);
  });
});
