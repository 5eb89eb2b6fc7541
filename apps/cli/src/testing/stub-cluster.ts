import { writeFileSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { createTestFolder } from '@das/testing/folder';
import { closeTestServers, startTestServer } from '@das/testing/http';
import { runCli } from '../cli.js';
import type { Terminal, ProcessIo } from '../process-io.js';

export const view = (state: string, more: object = {}) => ({
  id: 'j-1',
  name: 'job.py',
  state,
  generation: 1,
  contact: 'node-1',
  functions: { split: false, map: true, combine: false, reduce: false, gather: false, main: false },
  items: { total: 3, final: true, committed: state === 'succeeded' ? 3 : 1, failed: 0 },
  openParts: 0,
  createdAt: '2026-01-01T00:00:00.000Z',
  wallMs: 1234,
  ...more,
});
export const sse = (...events: object[]) =>
  events.map((event, i) => `id: ${i + 1}\ndata: ${JSON.stringify(event)}\n\n`).join('');
export const progress = {
  event: 'progress',
  job: 'j-1',
  at: 1,
  committed: 1,
  failed: 0,
  items: 3,
  sealed: true,
  running: 2,
  etaMs: 900,
};
export const newEndedEvent = (state: string) => ({ event: 'state', job: 'j-1', at: 2, state, generation: 1 });

type Route = (request: IncomingMessage, response: ServerResponse) => void;

/** A folder with `job.py`, and a fake node with one job that succeeds. */
export class StubCluster {
  readonly cwd = createTestFolder();
  /** The manifests in the real home would cause further requests. */
  readonly #userFolder = createTestFolder();
  url = '';
  /** The paths of all requests. */
  readonly requests: (string | undefined)[] = [];
  readonly uploads: string[] = [];
  /** Responses of the node by method and path. Tests replace some of them. */
  readonly routes: Record<string, Route> = {
    'GET /health/live': (_, response) => response.end('{}'),
    'GET /v1/nodes': (_, response) => response.end(JSON.stringify({ nodes: [], summary: { services: [] } })),
    'GET /v1/job-defaults': (_, response) =>
      response.end(JSON.stringify({ sandbox: true, user: 'admin', cluster: 'stub' })),
    'POST /v1/jobs': (request, response) =>
      void text(request).then(
        (body) => (this.uploads.push(body), response.writeHead(202).end(JSON.stringify(view('running')))),
      ),
    'GET /v1/jobs/j-1/events': (_, response) => response.end(sse(progress, newEndedEvent('succeeded'))),
    'GET /v1/jobs/j-1': (_, response) => response.end(JSON.stringify(view('succeeded'))),
    'GET /v1/session': (_, response) => response.end('{}'),
    'GET /v1/jobs/j-1/submission': (_, response) => response.end('{}'),
    'GET /v1/jobs/j-1/results': (_, response) => response.end('1\n2\n3\n'),
  };
  /** Piped standard input. Undefined if nothing is piped. */
  piped: string | undefined = undefined;
  /** The text that the user types. Undefined if there is no terminal. */
  typed: string | undefined = undefined;
  /** Terminal for commands that use the complete screen. */
  screen: Terminal | undefined = undefined;
  /** The script that commands start in the background. */
  program: string | undefined = undefined;
  /** Simulates Ctrl-C. Undefined while no command has a listener. */
  interrupt: ((signal?: NodeJS.Signals) => void) | undefined = undefined;
  /** Simulates Ctrl-Z. */
  suspend: (() => void) | undefined = undefined;

  /** Creates a stub that is reset before each test. Use it only in tests and hooks. */
  static forTests(): StubCluster {
    const stub = new StubCluster();
    beforeEach(async () => {
      Object.assign(stub, new StubCluster());
      writeFileSync(join(stub.cwd, 'job.py'), 'def map(item): return item\n');
      stub.url = await startTestServer((request, response) => stub.#respond(request, response));
    });
    afterEach(closeTestServers);
    return stub;
  }

  /** Runs a command line in the folder. */
  async das(args: string[], env: Record<string, string> = { DAS_URL: this.url, DAS_TOKEN: 't' }) {
    const printed = { out: '', err: '' };
    const io: ProcessIo = {
      env: { HOME: this.#userFolder, DAS_HOME: join(this.cwd, 'home'), ...env },
      cwd: this.cwd,
      program: this.program,
      stdin: Readable.from([Buffer.from(this.piped ?? this.typed ?? '{"a":1}\n')]),
      piped: this.piped !== undefined,
      terminal: this.typed !== undefined,
      screen: this.screen,
      out: async (data) => {
        printed.out += typeof data === 'string' ? data : Buffer.from(data).toString();
      },
      write: async (stream, bytes) => {
        printed[stream === 'stdout' ? 'out' : 'err'] += Buffer.from(bytes).toString();
      },
      err: (line) => {
        printed.err += `${line}\n`;
      },
      onSuspend: (listener) => {
        this.suspend = listener;
        return () => (this.suspend = undefined);
      },
      onInterrupt: (listener) => {
        this.interrupt = listener;
        return () => (this.interrupt = undefined);
      },
    };
    const code = await runCli(args, io);
    return { code, ...printed };
  }

  #respond(request: IncomingMessage, response: ServerResponse): void {
    this.requests.push(request.url);
    // A route that ends in `?*` accepts any query. The events have one route, with and without standard error.
    const key = `${request.method} ${request.url}`.replace('?stderr=1', '');
    const route = this.routes[key] ?? this.routes[key.replace(/\?.*/, '?*')];
    if (route) return route(request, response);
    const problem = { type: 't', title: 't', status: 404, detail: `no ${request.url}`, code: 'NOT_FOUND' };
    response.writeHead(404).end(JSON.stringify(problem));
  }
}
