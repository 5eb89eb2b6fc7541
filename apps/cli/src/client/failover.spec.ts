import type { ServerResponse } from 'node:http';
import { ClusterClient, compareAfterMs, followJob, quietMs, readWithFailover } from '@das/api-client';
import { api } from '@das/contracts';
import { SystemClock } from '@das/platform/basics';
import { startTestServer as serve } from '@das/testing/http';
import { newEndedEvent, progress, sse, view } from '../testing/stub-cluster.js';
import { submitJob } from './submit.js';

/** Returns a client whose long timeouts never expire. */
function createClient(urls: readonly string[], isStuck: () => boolean, notes: string[] = []): ClusterClient {
  class WatchClock extends SystemClock {
    /** The timers of the watch expire as soon as `isStuck` returns true. */
    override callAfter(after: number, fire: () => void) {
      if (![quietMs, compareAfterMs].includes(after)) return after > 1_000 ? () => undefined : super.callAfter(0, fire);
      const stop = this.callEvery(1, () => {
        if (!isStuck()) return;
        stop();
        fire();
      });
      return stop;
    }
  }
  return new ClusterClient({ urls, token: 't' }, new WatchClock(), (line) => notes.push(line));
}

describe('a node that loses power', () => {
  const routes: Readonly<Record<string, string>> = {
    '/v1/jobs/j-1/events': sse(progress, newEndedEvent('succeeded')),
    '/v1/jobs/j-1': JSON.stringify(view('succeeded')),
    '/v1/jobs': JSON.stringify(view('running')),
    '/v1/jobs/j-1/results': '1\n',
  };

  /** The first node stops at its first request for `path`, and closes no connection. With `begin`, it first sends the headers. */
  async function startNodes(path: string, begin: boolean) {
    let isDead = false;
    const dead = await serve((request, response) => {
      if (isDead) return;
      if (request.url !== path) return response.end('{}');
      if (begin) response.flushHeaders();
      isDead = true;
    });
    const other = await serve((request, response) => response.end(routes[request.url ?? ''] ?? '{}'));
    const notes: string[] = [];
    const client: ClusterClient = createClient([dead, other], () => isDead && client.current === dead, notes);
    return { client, notes, note: `${dead} does not respond; switching to ${other}` };
  }

  it('is replaced by another node for events', async () => {
    const { client, notes, note } = await startNodes('/v1/jobs/j-1/events', true);
    expect(await followJob(client, 'j-1', () => undefined)).toMatchObject({ state: 'succeeded' });
    expect(notes).toEqual([note]);
  });

  it.each([true, false])('is replaced by another node for results (headers sent: %s)', async (begin) => {
    const { client, notes, note } = await startNodes('/v1/jobs/j-1/results', begin);
    expect(await readText(readWithFailover(client, api.getResults, { job: 'j-1' }))).toBe('1\n');
    expect(notes).toEqual([note]);
  });

  it('is replaced by another node for a submission', async () => {
    const { client } = await startNodes('/v1/jobs', false);
    const submission = { signal: new AbortController().signal, onSent: () => undefined };
    const job = await submitJob(client, { spec: {}, code: undefined, input: undefined }, 'das-1', submission);
    expect(job).toMatchObject({ id: 'j-1' });
  });
});

describe('a node whose response pauses', () => {
  it('is not replaced while the other nodes are even slower', async () => {
    let following: ServerResponse | undefined;
    const probes: ServerResponse[] = [];
    const notes: string[] = [];
    let text = '';
    let comparisons = 0;
    let responses = 0;
    // The node responds to a check only after the client has begun to check the other node.
    const respond = (): void => {
      if (comparisons === responses || probes.length === responses) return;
      probes[responses++]?.end('{}');
      if (responses === 3) following?.end('2\n');
    };
    const url = await serve((request, response) => {
      if (request.url === '/v1/jobs/j-1/results') (following = response).write('1\n');
      else probes.push(response);
      respond();
    });
    const slower = await serve(() => ((comparisons += 1), respond()));
    const client = createClient([url, slower], () => text !== '', notes);
    for await (const bytes of readWithFailover(client, api.getResults, { job: 'j-1' }))
      text += Buffer.from(bytes).toString();
    expect({ text, notes }).toEqual({ text: '1\n2\n', notes: [] });
  });
});

async function readText(bytes: AsyncIterable<Uint8Array>): Promise<string> {
  let all = '';
  for await (const chunk of bytes) all += Buffer.from(chunk).toString();
  return all;
}
