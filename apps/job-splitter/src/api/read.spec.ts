import { connect } from 'node:net';
import { type JobEvent, type PartsPage, Fault, jobsWaiting } from '@das/contracts';
import { parseJobId, parseNodeId } from '@das/kernel';
import { createPart } from '@das/store-core';
import type { MemoryJob } from '@das/store-core/testing';
import { sleep } from '@das/platform';
import { natsServer, until } from '@das/testing';
import { apiLimits } from '../shared/config.js';
import { pageRows } from '../testing/fake-store.js';
import { asText, restToken, testApi } from '../testing/test-api.js';

const mapJob = { code: { text: 'def map(item):\n    return item\n' }, input: { range: [0, 8] } };
const gatherJob = { ...mapJob, code: { text: 'def map(i): return i\ndef gather(results): return 1\n' } };

describe('reading a job', () => {
  const nats = natsServer();
  const api = testApi(nats);
  beforeEach(() => {
    api.store.fault = undefined;
    api.store.onRead = api.store.onRefused = () => undefined;
    api.leader = parseNodeId('node-1');
  });

  const get = (path: string) => api.rest.get(path);
  const text = async (path: string): Promise<string> => (await get(path).buffer(true).parse(asText)).body as string;

  async function submitJob(job: object = mapJob): Promise<MemoryJob> {
    const { body } = await api.rest.post('/v1/jobs').send(job);
    return api.store.job(body.id);
  }
  const getJobId = (job: MemoryJob): string => job.spec.job;

  describe('results', () => {
    it('are the committed rows in order, for any page size', async () => {
      const job = await submitJob();
      for (const item of [4, 0, 6, 2]) api.store.commit(job, 'map', item, [`"${item}"`, `{"b": ${item}}`]);
      api.store.end(job, 'succeeded');
      const expected = [0, 2, 4, 6].map((item) => `"${item}"\n{"b": ${item}}\n`).join('');
      expect(await text(`/v1/jobs/${getJobId(job)}/results`)).toBe(expected);
      expect(await text(`/v1/jobs/last/results`)).toBe(expected);
      expect(await text(`/v1/jobs/${getJobId(job)}/results?follow`)).toBe(expected);
    });

    it('come from gather if the job has it, and are empty if the job has no items', async () => {
      const job = await submitJob(gatherJob);
      api.store.commit(job, 'map', 0, ['1', '2']);
      api.store.commit(job, 'gather', 0, ['"a"'], 1);
      api.store.commit(job, 'gather', 0, ['"b"'], 1);
      api.store.end(job, 'succeeded');
      expect(await text(`/v1/jobs/${getJobId(job)}/results`)).toBe('"a"\n"b"\n');
      const empty = await submitJob();
      api.store.end(empty, 'succeeded');
      expect(await text(`/v1/jobs/${getJobId(empty)}/results`)).toBe('');
    });

    it('are refused without follow while the job is unfinished', async () => {
      const { status, body } = await get(`/v1/jobs/${getJobId(await submitJob())}/results`);
      expect({ status, code: body.code }).toEqual({ status: 409, code: 'JOB_UNFINISHED' });
      expect(body.hint).toContain('waitMs');
    });

    it('are refused with the value of a parameter that is not a number', async () => {
      expect((await get('/v1/jobs/last/results?waitMs=x')).body.detail).toContain('expected number, got "x"');
    });

    it('are refused with the reason if the job was cancelled or failed', async () => {
      const job = await submitJob();
      api.store.end(job, 'cancelled');
      const { status, body } = await get(`/v1/jobs/${getJobId(job)}/results`);
      expect({ status, bodyCode: body.code, failureCode: body.failure.code }).toEqual({
        status: 409,
        bodyCode: 'JOB_ENDED',
        failureCode: 'JOB_CANCELLED',
      });
      expect(body.hint).toMatch(/partial.*failures/);
      expect((await get(`/v1/jobs/${getJobId(job)}/results?follow`)).status).toBe(409);
    });

    it('arrive with follow as they are committed, without a gap', async () => {
      const job = await submitJob();
      api.store.commit(job, 'map', 0, ['0', '1']);
      api.store.commit(job, 'map', 4, ['4', '5']);
      const lines = await openStream(`${api.url}/v1/jobs/${getJobId(job)}/results?follow=1`);
      expect(await lines.next(2)).toBe('0\n1\n');
      api.store.commit(job, 'map', 2, ['2', '3']);
      api.store.commit(job, 'map', 6, ['6', '7']);
      api.store.end(job, 'succeeded');
      expect(await lines.rest()).toBe('2\n3\n4\n5\n6\n7\n');
    });

    it('end with the failure of the job if a client follows them, or with JOB_RESTARTED if split ran again', async () => {
      const job = await submitJob();
      api.store.commit(job, 'map', 0, ['0']);
      const lines = await openStream(`${api.url}/v1/jobs/${getJobId(job)}/results?follow`);
      await lines.next(1);
      api.store.end(job, 'failed', { failure: { code: 'SCRIPT_ERROR', message: 'boom' } });
      expect(JSON.parse(await lines.rest())).toEqual({ $failed: { code: 'SCRIPT_ERROR', message: 'boom' } });
      const again = await submitJob();
      const other = await openStream(`${api.url}/v1/jobs/${getJobId(again)}/results?follow`);
      again.generation = 2;
      expect(JSON.parse(await other.rest())).toMatchObject({ $failed: { code: 'JOB_RESTARTED' } });
    });

    it.each(['results?partial', 'failures?items'])(
      'end in JOB_RESTARTED if split ran again between two pages: %s',
      async (path) => {
        const job = await submitJob();
        const items = [0, 1, 2, 3];
        for (const item of items) api.store.commit(job, 'map', item, [`${item}`]);
        const failure = { code: 'ITEM_RAISED', message: 'no' };
        for (const [id, part] of job.parts) job.parts.set(id, { ...part, state: 'failed', failure });
        let reads = 0;
        api.store.onRead = () => {
          if (++reads === 2) job.generation = 2;
        };
        const lines = (await text(`/v1/jobs/${getJobId(job)}/${path}`)).trim().split('\n');
        expect(lines).toHaveLength(pageRows + 1);
        expect(JSON.parse(lines.at(-1)!)).toMatchObject({ $failed: { code: 'JOB_RESTARTED' } });
      },
    );

    it('list the failed items of one group, also after pages without such items', async () => {
      const job = await submitJob();
      for (let item = 0; item < 8; item += 1) api.store.commit(job, 'map', item, [`${item}`]);
      for (const [id, part] of job.parts) {
        const message = part.from === 0 || part.from === 7 ? 'KeyError: 1' : 'ValueError: no';
        job.parts.set(id, { ...part, state: 'failed', failure: { code: 'ITEM_RAISED', message } });
      }
      const path = `/v1/jobs/${getJobId(job)}/failures`;
      const [, { id }] = (await api.rest.get(path)).body.groups;
      const lines = (await text(`${path}?group=${id}`)).trim().split('\n');
      expect(lines.map((line) => JSON.parse(line).item)).toEqual([0, 7]);
      expect((await api.rest.get(`${path}?group=none`)).body).toMatchObject({
        code: 'REQUEST_INVALID',
        field: 'group',
      });
    });

    it('continue with follow after a temporary outage of the store', async () => {
      const job = await submitJob();
      api.store.commit(job, 'map', 0, ['0']);
      const lines = await openStream(`${api.url}/v1/jobs/${getJobId(job)}/results?follow`);
      await lines.next(1);
      const refused = new Promise<void>((resolve) => (api.store.onRefused = resolve));
      api.store.fault = new Fault('STORE_UNAVAILABLE', 'restarting');
      await api.passTimeFor(refused);
      api.store.fault = undefined;
      api.store.commit(job, 'map', 1, ['1']);
      api.store.end(job, 'succeeded');
      expect(await api.passTimeFor(lines.rest())).toBe('1\n');
    });

    it('are no longer read from the store after the client disconnects', async () => {
      const reader = new AbortController();
      const job = await submitJob();
      const read = new Promise<void>((resolve) => (api.store.onRead = resolve));
      const asking = fetch(`${api.url}/v1/jobs/${getJobId(job)}/results?follow`, {
        headers: { authorization: `Bearer ${restToken}` },
        signal: reader.signal,
      });
      await read;
      reader.abort();
      await asking.then((response) => response.text()).catch(() => undefined);
      // The server notices the disconnection a moment later. A reader that does not stop would read in every period.
      await until(async () => {
        let hasRead = false;
        api.store.onRead = () => (hasRead = true);
        await api.passTimeFor(sleep(api.clock, 3 * apiLimits.followPollMs));
        return !hasRead;
      });
    });

    it('break the connection if the store fails, so that they never look complete', async () => {
      const job = await submitJob();
      for (let item = 0; item < 8; item++) api.store.commit(job, 'map', item, [`${item}`]);
      const lines = await openStream(`${api.url}/v1/jobs/${getJobId(job)}/results?follow`);
      await lines.next(8);
      api.store.fault = new Fault('INTERNAL', 'gone');
      await expect(lines.rest()).rejects.toThrow();
    });
  });

  describe('jobs', () => {
    it('are listed in pages with the newest first, and can be filtered by state', async () => {
      const first = await submitJob();
      const second = await submitJob();
      api.store.end(second, 'succeeded');
      const page = (await get('/v1/jobs?limit=1')).body;
      expect(page.jobs.map(({ id }: { id: string }) => id)).toEqual([getJobId(second)]);
      const next = (await get(`/v1/jobs?limit=1&cursor=${page.next}`)).body;
      expect(next.jobs.map(({ id }: { id: string }) => id)).toEqual([getJobId(first)]);
      const running = (await get('/v1/jobs?state=running')).body.jobs as { state: string }[];
      expect(new Set(running.map(({ state }) => state))).toEqual(new Set(['running']));
      expect((await get('/v1/jobs?state=lost')).body).toMatchObject({ status: 400, field: 'state' });
      expect((await get('/v1/jobs?limit=0')).body).toMatchObject({ status: 400, field: 'limit' });
      expect((await get('/v1/jobs?cursor=nonsense')).body).toMatchObject({ status: 400, field: 'cursor' });
    });

    it('are listed with the number of committed items, for every final state', async () => {
      for (const state of ['cancelled', 'failed'] as const) {
        const job = await submitJob();
        api.store.commit(job, 'map', 0, ['0']);
        api.store.end(job, state);
        const [listed] = (await get('/v1/jobs?limit=1')).body.jobs as object[];
        expect(listed).toMatchObject({ id: getJobId(job), state, items: { committed: 1 } });
      }
    });

    it('can be cancelled twice, but not after they ended', async () => {
      const job = await submitJob();
      const cancel = () => api.rest.post(`/v1/jobs/${getJobId(job)}/cancel`);
      expect((await cancel()).body.state).toBe('cancelled');
      expect((await cancel()).status).toBe(200);
      job.state = 'succeeded';
      expect((await cancel()).body).toMatchObject({ status: 409, code: 'JOB_ENDED' });
    });

    it.each(['j-nothere', 'not%20an%20id', '..%2f'])('%s is not found', async (id) => {
      expect((await get(`/v1/jobs/${id}`)).body).toMatchObject({ status: 404, code: 'JOB_NOT_FOUND' });
      expect((await api.rest.post(`/v1/jobs/${id}/cancel`)).status).toBe(404);
    });

    it('list their parts', async () => {
      expect((await get(`/v1/jobs/${getJobId(await submitJob())}/parts?limit=5`)).body).toEqual({ parts: [] });
    });
  });

  it('returns why the job and its pending parts wait', async () => {
    const submitted = await submitJob();
    const job = submitted.spec.job;
    const waiting = { code: 'slots' as const, text: 'All 2 slots are busy.' };
    api.store.commit(submitted, 'map', 0, ['0', '1', '2', '3']);
    const pending = createPart('map', 4, 8, 0);
    submitted.parts.set(pending.part, pending);
    api.bus.publish(jobsWaiting, { jobs: [{ job, waiting }] });
    expect((await get(`/v1/jobs/${job}`)).body.waiting).toEqual(waiting);
    const { parts } = (await get(`/v1/jobs/${job}/parts`)).body as PartsPage;
    expect(parts.map((one) => one.waiting)).toEqual([undefined, waiting]);
  });

  it.each(['', '0x10', '1&from=2'])('rejects the number %j in a query', async (text) => {
    expect((await api.rest.get(`/v1/jobs/last/items?from=${text}`)).body).toMatchObject({ status: 400, field: 'from' });
  });

  describe('events and logs', () => {
    const at = 1;
    const state = (job: MemoryJob, to: 'running' | 'succeeded'): JobEvent => ({
      event: 'state',
      job: job.spec.job,
      at,
      state: to,
      generation: 1,
    });
    const log = (job: MemoryJob, ...lines: string[]): JobEvent => ({
      event: 'log',
      job: job.spec.job,
      at,
      node: parseNodeId('node-2'),
      part: 'map:0-4' as never,
      attempt: 1,
      stream: 'stdout',
      lines,
    });

    it('are returned by `jobs.events` by position and kind, which can wait for the next one', async () => {
      const job = await submitJob();
      const ask = (query: object) =>
        api.ask<{ events: { seq: number }[] }>('das.v1.jobs.events.me', { job: getJobId(job), ...query });
      await api.events.append(state(job, 'running'));
      const first = await ask({});
      expect(first).toMatchObject({ events: [{ event: state(job, 'running') }], more: false });
      const after = first.events[0]!.seq;
      expect(await ask({ after, waitMs: 1 })).toEqual({ events: [], more: false });
      const next = ask({ after, kinds: ['state'], waitMs: 60_000 });
      await api.events.append(log(job, 'not among the kinds'));
      await api.events.append(state(job, 'succeeded'));
      expect(await next).toMatchObject({ events: [{ event: state(job, 'succeeded') }] });
      expect(await ask({ job: 'cluster' })).toEqual({ events: [], more: false });
    });

    it('are replayed from the first event, then followed until the final state', async () => {
      const job = await submitJob();
      await api.events.append(state(job, 'running'));
      await api.events.append(log(job, 'not among the events'));
      const past = await text(`/v1/jobs/${getJobId(job)}/events?follow=0`);
      expect(past).toMatch(/^id: \d+\nevent: state\ndata: \{.*"state":"running".*\}\n\n$/);
      const stream = await openStream(`${api.url}/v1/jobs/${getJobId(job)}/events`);
      expect(await stream.next(4)).toBe(past);
      await api.events.append(state(job, 'succeeded'));
      const rest = await stream.rest();
      expect(rest).toContain('"state":"succeeded"');
      expect(rest).not.toContain('not among');
      const seq = /^id: (\d+)/.exec(rest)?.[1] ?? '';
      const resumed = await get(`/v1/jobs/${getJobId(job)}/events`)
        .set('Last-Event-ID', String(Number(seq) - 1))
        .buffer(true)
        .parse(asText);
      expect(resumed.body).toBe(rest);
      expect((await get(`/v1/jobs/${getJobId(job)}/events`).set('Last-Event-ID', 'x')).status).toBe(400);
    });

    it.each(['jobs/last/events', 'jobs/last/logs?follow', 'jobs/last/results?follow', 'live?watch=jobs'])(
      'do not block the connection after HEAD /v1/%s',
      async (path) => {
        await submitJob();
        const socket = connect(Number(new URL(api.url).port), '127.0.0.1');
        const headers = `HTTP/1.1\r\nHost: node\r\nAuthorization: Bearer ${restToken}\r\n`;
        socket.write(`HEAD /v1/${path} ${headers}\r\nGET /health/live ${headers}Connection: close\r\n\r\n`);
        expect(
          Buffer.concat(await socket.toArray())
            .toString()
            .match(/HTTP\/1.1 200/g),
        ).toHaveLength(2);
      },
    );

    it('have the origin of each line, and are followed until the job has ended', async () => {
      const job = await submitJob();
      await api.events.append(log(job, 'one', 'two'));
      expect(await text(`/v1/jobs/${getJobId(job)}/logs`)).toBe('[node-2 items 1-4] one\n[node-2 items 1-4] two\n');
      const stream = await openStream(`${api.url}/v1/jobs/${getJobId(job)}/logs?follow`);
      await stream.next(2);
      api.store.end(job, 'succeeded');
      await api.events.append(log(job, 'three'));
      expect(await stream.rest()).toBe('[node-2 items 1-4] three\n');
    });
  });

  describe('over the bus, in plain JSON', () => {
    const ask = async (subject: string, body: unknown) => {
      const payload = new TextEncoder().encode(JSON.stringify(body));
      const reply = await api.plain.request({ subject, envelope: {}, payload }, { timeoutMs: 60_000 });
      return { text: new TextDecoder().decode(reply.payload), next: reply.headers?.['das-next'] };
    };

    it('submits, shows, lists and cancels a job as REST does', async () => {
      const view = JSON.parse((await ask('das.v1.jobs.submit.me', mapJob)).text) as { id: string };
      const seen = JSON.parse((await ask('das.v1.jobs.get.me', { job: view.id })).text) as unknown;
      expect(seen).toEqual((await get(`/v1/jobs/${view.id}`)).body);
      expect(JSON.parse((await ask('das.v1.jobs.list.me', { limit: 1 })).text)).toMatchObject({
        jobs: [{ id: view.id }],
      });
      expect(JSON.parse((await ask('das.v1.jobs.cancel.me', { job: 'last' })).text)).toMatchObject({
        id: view.id,
        state: 'cancelled',
      });
    });

    it('returns pages of a result with the same bytes as REST', async () => {
      const job = await submitJob();
      for (let item = 0; item < 8; item++) api.store.commit(job, 'map', item, [`{"n":${item}, "s":"é"}`]);
      api.store.end(job, 'succeeded');
      let all = '';
      let cursor: string | undefined;
      for (let pages = 0; pages === 0 || cursor !== undefined; pages++) {
        const page = await ask('das.v1.jobs.results.me', { job: getJobId(job), cursor, waitMs: 1_000 });
        all += page.text;
        cursor = page.next;
      }
      expect(all).toBe(await text(`/v1/jobs/${getJobId(job)}/results`));
    });

    it('rejects a cursor that the database cannot represent', async () => {
      api.store.end(await submitJob(), 'succeeded');
      expect((await ask('das.v1.jobs.results.me', { job: 'last', cursor: '0.9999999999' })).text).toContain(
        'REQUEST_INVALID',
      );
    });

    it('reports errors with the same codes', async () => {
      const problemFor = async (subject: string, body: unknown) =>
        JSON.parse((await ask(subject, body)).text) as { code: string; field?: string };
      expect(await problemFor('das.v1.jobs.submit.me', { code: { text: '' } })).toMatchObject({ code: 'SCRIPT_EMPTY' });
      expect(await problemFor('das.v1.jobs.submit.me', { ...mapJob, retries: -1 })).toMatchObject({
        code: 'REQUEST_INVALID',
        field: 'retries',
      });
      expect(await problemFor('das.v1.jobs.get.me', { job: parseJobId('j-none') })).toMatchObject({
        code: 'JOB_NOT_FOUND',
      });
      expect(await problemFor('das.v1.jobs.results.me', { job: getJobId(await submitJob()) })).toMatchObject({
        code: 'JOB_UNFINISHED',
      });
      expect(await problemFor('das.v1.jobs.results.me', { job: 'last', cursor: 'x' })).toMatchObject({
        code: 'REQUEST_INVALID',
        field: 'cursor',
      });
    });
  });
});

/** Reads a response while the API still sends it. */
async function openStream(url: string): Promise<{ next(lines: number): Promise<string>; rest(): Promise<string> }> {
  const response = await fetch(url, { headers: { authorization: `Bearer ${restToken}` } });
  if (!response.ok || response.body === null) throw new Error(`${response.status} ${await response.text()}`);
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  return {
    async next(lines) {
      let seen = '';
      while (seen.split('\n').length <= lines) seen += (await reader.read()).value ?? '';
      return seen;
    },
    async rest() {
      let seen = '';
      for (;;) {
        const { done, value } = await reader.read();
        if (done) return seen;
        seen += value;
      }
    },
  };
}
