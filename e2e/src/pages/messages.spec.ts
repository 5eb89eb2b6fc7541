// @tier release
import { join } from 'node:path';
import { listMessages, serviceNames } from '@das/contracts';
import { createTestFolder } from '@das/testing/folder';
import { runDas } from '../support/command-line.js';
import { clusterForTests } from '../support/harness.js';
import { readLines } from '../support/processes.js';
import { readPage } from './page.js';

const folder = createTestFolder();
const recordFile = join(createTestFolder(), 'record');
const running = clusterForTests({
  nodes: 2,
  env: { DAS_NODE_PROGRAM: join(__dirname, 'recording-node.mjs'), MESSAGE_RECORD: recordFile },
});

/** Returns the messages that the page lists for a service, including those of every service. */
function listDocumented(service: string, label: 'Handles' | 'Sends'): string[] {
  return [service, 'every service'].flatMap((section) => {
    const lines = readPage('docs/reference/messages.md', section).split('\n');
    const list = lines.find((line) => line.startsWith(`**${label}:**`)) ?? '';
    return [...list.matchAll(/`(.+?)`/g)].map(([, name = '']) => name);
  });
}

function listRecorded(service: string, use: 'handles' | 'sends'): string[] {
  const prefix = `${service} ${use} `;
  const lines = readLines(recordFile).filter((line) => line.startsWith(prefix));
  return lines.map((line) => line.slice(prefix.length).replace(/^[\w-]+(?=\.(?:health|recent-log)$)/, '*'));
}

const subtract = (names: string[], others: string[]): string[] => names.filter((name) => !others.includes(name));
const isRequest = (name: string): boolean =>
  listMessages().some((one) => one.name === name && one.kind === 'operation');

beforeAll(async () => {
  for (const words of [['run', 'echo', ':::', 'a', 'b'], ['status'], ['jobs'], ['nodes']])
    expect(await runDas(running, folder, ...words)).toMatchObject({ code: 0 });
});

describe.each(serviceNames)('the reference of messages and a running %s', (service) => {
  it('agree on the requests that it handles', () => {
    const documented = listDocumented(service, 'Handles');
    const recorded = listRecorded(service, 'handles');
    expect(new Set(documented.filter(isRequest))).toEqual(new Set(recorded.filter(isRequest)));
  });

  // A service uses some messages only in rare situations, so the page may list more.
  it('have no message that only the service knows', () => {
    expect(listRecorded(service, 'sends')).not.toEqual([]);
    expect(subtract(listRecorded(service, 'sends'), listDocumented(service, 'Sends'))).toEqual([]);
    expect(subtract(listRecorded(service, 'handles'), listDocumented(service, 'Handles'))).toEqual([]);
  });
});
