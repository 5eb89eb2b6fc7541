// @tier ci
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as contracts from '@das/contracts';
import { type BusListener, listenToNats } from '../support/bus-listeners.js';
import { parseNodeNumber } from '../faults/work.js';
import { type TestCluster, needsCluster, repository, script, sleepy, testCluster, until } from '../support/harness.js';

needsCluster();

type Definition = contracts.Announcement<object> | contracts.Operation<object, unknown>;

const page = readFileSync(join(repository, 'docs/internals/algorithms.md'), 'utf8');
/** The rows of the table of messages. `condition` comes from a meaning such as "With the `state` `cancelled`". */
const rows = [...page.matchAll(/^\| (\w+) +\| `(das\.\S+)` +\| `(\w+)` +\| (.*)/gm)].map(
  ([, name = '', subject = '', exported = '', meaning = '']) => ({
    name,
    subject,
    filter: subject.replaceAll(/\{\w+\}/g, '*'),
    definition: (contracts as Record<string, unknown>)[exported] as Definition,
    condition: /^With the (?:field )?`(\w+)`(?: `(\w+)`)?/.exec(meaning),
  }),
);
const filters = [...new Set(rows.map(({ filter }) => filter))];

/** Returns the names of the messages that the listener has not seen. @throws ZodError if a message does not match its schema. */
function listMissing({ messages }: BusListener): string[] {
  const missing = rows.filter(({ filter, definition, condition }) => {
    const schema = definition.kind === 'operation' ? definition.request : definition.body;
    const bodies = messages
      .filter(({ subject }) => subject === filter)
      .map(({ json }) => schema.parse(JSON.parse(json)) as Record<string, unknown>);
    const [, field = '', value] = condition ?? [];
    return !bodies.some((body) => condition === null || (value === undefined ? field in body : body[field] === value));
  });
  return missing.map(({ name }) => name);
}

/** node-1 has the lowest rank and misses a leader first. So it must ask the others, who would otherwise take over without a question. */
const nodeEnv = (node: string) => ({ DAS_ELECTION_TIMEOUT_MS: node === 'node-1' ? '1000' : '2000' });

async function runJobs(running: TestCluster): Promise<void> {
  const job = { code: script(sleepy(0.05)), input: { range: [0, 24] }, itemsPerPart: 1 };
  expect((await running.runJob(job)).state).toBe('succeeded');
  const { id } = await running.node(1).submit({ ...job, code: script(sleepy(600)) });
  await running.node(1).cancel(id);
}

/** Kills the leader. An election can end without an objection, for example if node-1 has led. The next leader is then killed too. */
async function causeElection(running: TestCluster, listener: BusListener): Promise<void> {
  for (;;) {
    const leader = await until('a node leads', async () => (await running.node(1).leader()).leader);
    await running.cluster.getNode(leader).kill('SIGKILL');
    const other = running.node((parseNodeNumber(leader) % 3) + 1);
    await until('another node leads', async () => ((await other.leader()).leader ?? leader) !== leader);
    if (!listMissing(listener).includes('OK')) return;
    await running.cluster.getNode(leader).restart();
  }
}

async function expectAllMessages(running: TestCluster, listener: BusListener): Promise<void> {
  await until('the client listens', async () => listener.messages.length > 0);
  // Services log a warning about an invalid announcement.
  await listener.publish(`${contracts.insertNode(contracts.memberLeft.subject, 'node-1')}.me`, '{}');
  await runJobs(running);
  await causeElection(running, listener);
  // After a timeout, the assertion names the missing messages.
  await until('all have arrived', async () => listMissing(listener).length === 0, 60_000).catch(() => undefined);
  expect(listMissing(listener)).toEqual([]);
}

describe('the main messages of docs/internals/algorithms.md', () => {
  it('have the subjects of their definitions', () => {
    expect(rows).toHaveLength(13);
    expect(rows.map(({ subject }) => subject)).toEqual(rows.map(({ definition }) => `${definition.subject}.{sender}`));
  });

  it('reach a client of NATS, and match their schemas', async () => {
    await using running = await testCluster({ detectors: 'real', nodeEnv, env: { DAS_TEST_BUS: 'nats' } });
    await using listener = await listenToNats(running.cluster.natsUrl, running.cluster.token, filters);
    await expectAllMessages(running, listener);
  });
});
