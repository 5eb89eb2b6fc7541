import type { RequestListener } from 'node:http';
import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { ClusterClient } from '@das/api-client';
import { toDurationMs } from '@das/kernel';
import { SystemClock } from '@das/platform/basics';
import { startTestServer } from '@das/testing/http';
import { view } from '../testing/stub-cluster.js';
import { type SubmissionParts, keptBytesMax } from './multipart.js';
import { submitJob } from './submit.js';

/** A clock on which timers with one of the durations `expiringMs` expire immediately. All other timers never expire. */
class ExpiringClock extends SystemClock {
  constructor(private readonly expiringMs: readonly number[] = []) {
    super();
  }
  #elapsedMs = 0;
  override monotonic() {
    return toDurationMs(this.#elapsedMs);
  }
  override callAfter(after: number, fire: () => void) {
    if (!this.expiringMs.includes(after)) return () => undefined;
    this.#elapsedMs += after;
    return super.callAfter(0, fire);
  }
}

describe('a submission', () => {
  let answer: RequestListener;
  let url: string;
  let abort: AbortController;
  let sent: number;
  beforeEach(async () => {
    abort = new AbortController();
    sent = 0;
    url = await startTestServer((request, response) =>
      request.method === 'GET' ? response.end('{}') : answer(request, response),
    );
  });

  const submit = (input?: PassThrough, overMs?: number[]) => {
    const once = input && { input: [{ name: 'x', open: () => input }], close: () => void input.destroy() };
    const parts = { spec: {}, code: { filename: 'job.py', bytes: new Uint8Array() }, input: undefined, ...once };
    const client = new ClusterClient({ urls: [url], token: 't' }, new ExpiringClock(overMs));
    return submitJob(client, parts, 'b', { signal: abort.signal, onSent: () => void sent++ });
  };

  it('stops when it is aborted while the input is idle', async () => {
    const input = new PassThrough();
    answer = (request) => void request.once('data', () => abort.abort());
    await expect(submit(input)).rejects.toMatchObject({ name: 'AbortError' });
    expect({ destroyed: input.destroyed, sent }).toEqual({ destroyed: true, sent: 0 });
  });

  it('reports an error response that arrives while the input is idle', async () => {
    const input = new PassThrough();
    const problem = { type: 't', title: 't', status: 400, detail: 'no such function', code: 'SCRIPT_INVALID' };
    answer = (request, response) => {
      request.resume();
      response.writeHead(400).end(JSON.stringify(problem));
    };
    await expect(submit(input)).rejects.toMatchObject({ problem: { detail: 'no such function' } });
    expect({ destroyed: input.destroyed, sent }).toEqual({ destroyed: true, sent: 0 });
  });

  it.each([
    ['gets no response', 'no response for 120 s', [119_000, 1_000], () => undefined],
    [
      'loses its connection',
      'ECONNRESET',
      undefined,
      (request, response) => void request.resume().on('end', () => response.destroy()),
    ],
  ] as [string, string, number[] | undefined, RequestListener][])(
    'that was sent completely and %s may have created a job',
    async (_, reason, overMs, handler) => {
      answer = handler;
      await expect(submit(undefined, overMs)).rejects.toMatchObject({
        message: `${url} did not respond to the submission (${reason})`,
        details: { hint: 'the job may be running; check with `das jobs`' },
      });
      // After a lost connection, the client sends the submission again with the same idempotency key. After a timeout it does not, because
      // there is no other node.
      expect(sent).toBe(overMs === undefined ? 3 : 1);
    },
  );

  describe('with an unknown outcome is sent again under the same key', () => {
    const keys: (string | undefined)[] = [];
    const bodies: string[] = [];
    const problem = { type: 't', title: 't', status: 409, detail: 'in use', code: 'IDEMPOTENCY_KEY_IN_USE' };
    const away = { ...problem, status: 503, detail: 'the database is unavailable', code: 'STORE_UNAVAILABLE' };
    const answers = (...steps: ('break' | 'busy' | 'away' | 'take')[]): RequestListener => {
      keys.length = bodies.length = 0;
      return (request, response) => {
        keys.push(request.headers['idempotency-key'] as string);
        void text(request).then((body) => {
          bodies.push(body);
          const step = steps.shift() ?? 'take';
          if (step === 'break') response.destroy();
          else if (step === 'busy') response.writeHead(409).end(JSON.stringify(problem));
          else if (step === 'away') response.writeHead(503).end(JSON.stringify(away));
          else response.writeHead(202).end(JSON.stringify(view('running')));
        });
      };
    };
    const from = (text: string) => PassThrough.from([Buffer.from(text)]);
    const send = (parts: Partial<SubmissionParts>) =>
      submitJob(
        new ClusterClient({ urls: [url], token: 't' }, new ExpiringClock([1_000])),
        { spec: {}, code: { filename: 'job.py', bytes: new Uint8Array() }, input: undefined, ...parts },
        'das-1',
        { signal: abort.signal, onSent: () => void sent++ },
      );

    it('with its complete input, and retries while the key is still in use', async () => {
      answer = answers('break', 'busy', 'busy', 'take');
      const input = [{ name: 'x', open: () => from('1\n2\n') }];
      expect(await send({ input })).toMatchObject({ id: 'j-1' });
      expect(keys).toEqual(['das-1', 'das-1', 'das-1', 'das-1']);
      expect(new Set(bodies).size).toBe(1);
      expect(bodies[0]).toContain('1\n2\n');
    });

    const pipe = (text: string) => {
      const stream = from(text);
      return { input: [{ name: 'x', open: () => stream }], close: () => void stream.destroy() };
    };
    const mayBeRunning = { hint: 'the job may be running; check with `das jobs`' };

    it('while the cluster is unavailable, also if its input is piped', async () => {
      answer = answers('away', 'busy', 'away', 'take');
      expect(await send(pipe('1\n2\n'))).toMatchObject({ id: 'j-1' });
      expect(keys).toEqual(['das-1', 'das-1', 'das-1', 'das-1']);
      expect(new Set(bodies).size).toBe(1);
      expect(bodies[0]).toContain('1\n2\n');
    });

    it('for a minute, and then warns that the job may be running', async () => {
      answer = answers(...Array.from({ length: 100 }, () => 'away' as const));
      await expect(send({})).rejects.toMatchObject({ problem: { code: 'STORE_UNAVAILABLE', ...mayBeRunning } });
      expect(keys).toHaveLength(61);
    });

    it.each([
      ['break', { details: mayBeRunning }],
      ['away', { problem: mayBeRunning }],
    ] as const)('unless its piped input is too large to be kept (%s)', async (step, error) => {
      answer = answers(step);
      await expect(send(pipe('1'.repeat(keptBytesMax + 1)))).rejects.toMatchObject(error);
      expect(keys).toHaveLength(1);
    });

    it('unless the key was already in use at the first attempt', async () => {
      answer = answers('busy');
      await expect(send({})).rejects.toMatchObject({ problem: { code: 'IDEMPOTENCY_KEY_IN_USE' } });
      expect(keys).toHaveLength(1);
    });
  });
});
