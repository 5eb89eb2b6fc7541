import { text } from 'node:stream/consumers';
import type { FilePoll } from '@das/contracts';
import { toWorkspaceId } from '@das/local-workspaces';
import { StubCluster, view } from '../../testing/stub-cluster.js';

const stub = StubCluster.forTests();
let key = '';
let cluster = '';
const das = (words: string[], url = stub.url) =>
  stub.das(words, { DAS_URL: url, HOME: stub.cwd, PATH: process.env['PATH']! });

/** Returns whether a new job permits remote execution. */
async function submit(url?: string): Promise<boolean> {
  expect(await das(['run', 'job.py', '--range', '0:3', '--detach'], url)).toMatchObject({ code: 0 });
  return !stub.uploads.at(-1)!.includes('"isUntrusted":true');
}

/** Plays a cluster that offers a stream, whatever the submission has said. Returns the first poll, and whether the service has dialed. */
async function offerStream() {
  const target = `/v1/streams/node-1/${'0'.repeat(32)}`;
  const polls: FilePoll[] = [];
  let onDial!: () => void;
  let hasDialed = false;
  const dialed = new Promise<void>((resolve) => (onDial = resolve));
  stub.routes[`GET ${target}`] = (_, response) => ((hasDialed = true), response.writeHead(404).end(onDial));
  stub.routes['POST /v1/jobs/j-1/workspace'] = (request, response) =>
    void text(request).then(async (body) => {
      const offers = [{ node: 'lab-2', target, publicKey: 'AAAA' }];
      if (polls.push(JSON.parse(body) as FilePoll) === 1) return void response.end(JSON.stringify({ offers }));
      if (polls[0]!.publicKey !== undefined) await dialed;
      response
        .writeHead(409)
        .end(JSON.stringify({ type: 't', title: 't', status: 409, detail: 'ended', code: 'JOB_ENDED' }));
    });
  await das(['serve-files', 'j-1', toWorkspaceId(key)]);
  return { ...polls[0], hasDialed };
}

beforeEach(() => {
  cluster = 'stub';
  stub.routes['GET /v1/job-defaults'] = (_, response) =>
    response.end(JSON.stringify({ sandbox: false, user: 'ann', cluster }));
  stub.routes['POST /v1/jobs'] = (request, response) =>
    void text(request).then((body) => {
      key = request.headers['das-workspace-key'] as string;
      stub.uploads.push(body);
      response.writeHead(202).end(JSON.stringify(view('running', { workspace: toWorkspaceId(key) })));
    });
});

describe('a cluster of DAS_URL', () => {
  it('gets no answer without trust, even if it asks', async () => {
    expect(await submit()).toBe(false);
    expect(await offerStream()).toEqual({ refusal: { kind: 'untrusted' }, hasDialed: false });
  });

  it('is trusted from das login --trust until das logout', async () => {
    expect(await das(['login', '--trust'])).toMatchObject({ code: 0, err: expect.stringContaining('your variables') });
    expect(await submit()).toBe(true);
    expect(await offerStream()).toEqual({ publicKey: expect.any(String), hasDialed: true });
    await das(['logout']);
    expect(await submit()).toBe(false);
  });

  it('is not trusted at another address, or with another ID', async () => {
    await das(['login', '--trust']);
    expect(await submit(stub.url.replace('127.0.0.1', 'localhost'))).toBe(false);
    cluster = 'other';
    expect(await submit()).toBe(false);
  });
});
