import { text } from 'node:stream/consumers';
import type { FilePoll } from '@das/contracts';
import { toWorkspaceId } from '@das/workspace';
import { StubCluster, view } from '../../testing/stub-cluster.js';

const stub = StubCluster.forTests();
let [key, cluster] = ['', ''];
const das = (words: string[], url = stub.url) =>
  stub.das(words, { DAS_URL: url, HOME: stub.cwd, PATH: process.env['PATH']! });

/** Returns whether a new job permits copies. */
async function submit(url?: string): Promise<boolean> {
  expect(await das(['run', 'job.py', '--range', '0:3', '--detach'], url)).toMatchObject({ code: 0 });
  return !stub.uploads.at(-1)!.includes('"isUntrusted":true');
}

/** Plays a cluster that asks for a file, whatever the submission has said. Returns the reply. */
async function askForFile() {
  const attempt = { job: 'j-1', generation: 1, part: 'map:0-1', attempt: 1 };
  const requests = [{ id: '1', node: 'lab-2', attempt, request: { ask: 'stat', paths: [stub.cwd] } }];
  const replies: FilePoll['replies'] = [];
  stub.routes['POST /v1/jobs/j-1/workspace'] = (request, response) =>
    void text(request).then((body) => {
      const poll = JSON.parse(body) as FilePoll;
      replies.push(...poll.replies);
      const ended = { type: 't', title: 't', status: 409, detail: 'ended', code: 'JOB_ENDED' };
      if (replies.length > 0) response.writeHead(409).end(JSON.stringify(ended));
      else if (poll.isFirst) response.end(JSON.stringify({ requests }));
    });
  await das(['serve-files', 'j-1', toWorkspaceId(key)]);
  return replies[0]?.reply;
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
    expect(await askForFile()).toEqual({ answer: 'refused', refusal: { kind: 'untrusted' } });
  });

  it('is trusted from das login --trust until das logout', async () => {
    expect(await das(['login', '--trust'])).toMatchObject({ code: 0, err: expect.stringContaining('your variables') });
    expect(await submit()).toBe(true);
    expect(await askForFile()).toMatchObject({ answer: 'stat' });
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
