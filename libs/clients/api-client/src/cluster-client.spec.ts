import { api } from '@das/contracts';
import { toDurationMs } from '@das/kernel';
import { SystemClock } from '@das/platform/basics';
import { closeTestServers, startTestServer as serve } from '@das/testing/http';
import { selectAddresses } from './addresses.js';
import { ClusterClient } from './cluster-client.js';
import { ProblemError, parseProblem } from './errors.js';
import { followJob, readPastEvents, readWithFailover } from './job-follower.js';

describe('a client of several nodes', () => {
  /** A URL at which no server listens. */
  let unreachable: string;
  beforeEach(async () => {
    unreachable = await serve(() => undefined);
    closeTestServers();
  });

  const createClient = (...urls: string[]) => new ClusterClient({ urls, token: 'secret' }, new SystemClock());

  it('sends its token and returns the response', async () => {
    const url = await serve((request, response) =>
      response.end(JSON.stringify({ auth: request.headers.authorization, path: request.url })),
    );
    expect(await createClient(url).call(api.listJobs, { state: undefined, limit: 3 })).toEqual({
      auth: 'Bearer secret',
      path: '/v1/jobs?limit=3',
    });
  });

  it('sends a request to the next node if one is unavailable', async () => {
    const url = await serve((_, response) => response.end('{"ok":true}'));
    expect(await createClient(unreachable, url).call(api.listNodes, {})).toEqual({ ok: true });
  });

  it('notes once that it skips invalid events', async () => {
    const state = { event: 'state', job: 'j-abcdefghij', at: 1, state: 'running', generation: 0 };
    const events = [{ ...state, at: 'now' }, { event: 'new' }, state];
    const url = await serve((_, response) =>
      response.end(events.map((one) => `data: ${JSON.stringify(one)}\n\n`).join('')),
    );
    const seen: unknown[] = [];
    await readPastEvents(createClient(url), state.job, (event) => seen.push(event));
    expect(seen).toMatchObject([{ event: 'note', message: expect.stringContaining('at: expected number') }, state]);
  });

  it('reports an error response without asking another node', async () => {
    let requests = 0;
    const problem = { type: '/docs', title: 't', status: 404, detail: 'there is no job x', code: 'JOB_NOT_FOUND' };
    const url = await serve((_, response) => (requests++, response.writeHead(404).end(JSON.stringify(problem))));
    await expect(createClient(url, url).call(api.listNodes, {})).rejects.toThrow(new ProblemError(problem));
    expect(requests).toBe(1);
  });

  it('repeats a request on another node if one is not ready', async () => {
    let requests = 0;
    const url = await serve((_, response) =>
      requests++ === 0 ? response.writeHead(503).end('{}') : response.end('{"ok":1}'),
    );
    const live = await serve((_, response) => response.end('{}'));
    const client = createClient(url, live);
    expect(await client.call(api.listNodes, {})).toEqual({});
    expect(requests).toBe(1);
  });

  it('reads the addresses of the other nodes', async () => {
    const other = await serve((_, response) => response.end('{"from":"other"}'));
    const nodes = [
      { name: 'b', state: 'alive', restUrl: other },
      { name: 'c', state: 'dead', restUrl: unreachable },
    ];
    const url = await serve((_, response) => response.end(JSON.stringify({ nodes })));
    nodes.push({ name: 'a', state: 'alive', restUrl: url });
    const client = createClient(url);
    await client.learn();
    expect(client.urls).toEqual([url, other]);
  });

  it('learns only addresses that can prove who they are, or that are on its own machine', async () => {
    const announced = ['http://127.0.0.1:1', 'http://[::1]:2', 'http://b:3', 'https://c'];
    const nodes = announced.map((restUrl) => ({ state: 'alive', restUrl }));
    const tunnel = await serve((_, response) => response.end(JSON.stringify({ nodes })));
    const learn = async (...given: string[]) => {
      const client = createClient(tunnel, ...given);
      await client.learn();
      return client.urls.slice(1 + given.length);
    };
    expect(await learn()).toEqual([]);
    expect(await learn('http://localhost:1')).toEqual(announced.slice(0, 2));
    expect(await learn('https://a')).toEqual([]);
    expect(await learn('https://c:2')).toEqual(['https://c']);
    expect(selectAddresses(['https://a'], announced, true)).toEqual(['https://c']);
  });

  it('continues an interrupted result on another node without repeating a byte', async () => {
    const lines = Array.from({ length: 2_000 }, (_, i) => `{"i":${i}}\n`).join('');
    const breaking = await serve((_, response) => {
      response.write(lines.slice(0, 7_777), () => response.destroy());
    });
    const whole = await serve((_, response) => response.end(lines));
    let got = '';
    for await (const bytes of readWithFailover(createClient(breaking, whole), api.getResults, { job: 'j-1' }))
      got += Buffer.from(bytes).toString();
    expect(got).toBe(lines);
  });

  it('closes the connection if a result is not read completely', async () => {
    const closed = new Promise<void>((done) => {
      void serve((_, response) => {
        response.write('1\n');
        response.on('close', done);
      }).then(async (url) => {
        for await (const _ of readWithFailover(createClient(url), api.getResults, { job: 'j-1' })) break;
      });
    });
    await closed;
  });

  it('waits for a failover of the database, which takes longer than the restart of a node', async () => {
    const clock = new FastClock();
    const began = clock.monotonic();
    const url = await serve((_, response) =>
      response.writeHead(clock.monotonic() - began < 45_000 ? 503 : 200).end('{}'),
    );
    expect(await new ClusterClient({ urls: [url, unreachable], token: 't' }, clock).call(api.listNodes, {})).toEqual(
      {},
    );
  });

  it('reports once that no node responds, and finally gives up', async () => {
    const nodes = [serve, serve, serve].map((one) => one((_, response) => response.end('{"state":"running"}')));
    const [one = '', ...others] = await Promise.all(nodes);
    const notes: string[] = [];
    const client = new ClusterClient({ urls: [one, ...others], token: 't' }, new FastClock(), (line) =>
      notes.push(line),
    );
    await client.call(api.getJob, { job: 'j-1' });
    closeTestServers();
    const ended = followJob(client, 'j-1', () => undefined);
    await expect(ended).rejects.toMatchObject({
      message: expect.stringContaining('lost the connection to the cluster: no node responded for 30 s'),
    });
    expect(notes).toEqual(['no node responds (connection refused); retrying for up to 30 s']);
  });
});

/** A clock whose pauses end immediately and whose timeouts never expire. */
class FastClock extends SystemClock {
  #elapsed = 0;
  override monotonic() {
    return toDurationMs(this.#elapsed);
  }
  override callAfter(after: number, fire: () => void) {
    if (after > 1_000) return () => undefined;
    this.#elapsed += after;
    const soon = setImmediate(fire);
    return () => clearImmediate(soon);
  }
}

describe('a response that is not a problem document', () => {
  it('is reported with its status and the beginning of its text', () => {
    expect(parseProblem(502, '<html>bad gateway</html>')).toMatchObject({
      status: 502,
      detail: 'the node responded with status 502: <html>bad gateway</html>',
    });
    expect(parseProblem(500, '')).toMatchObject({ detail: 'the node responded with status 500' });
  });
});
