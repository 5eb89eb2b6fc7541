/* A browser that uses the shop. Like a load balancer, it tries the next replica if one does not respond. */
import { until } from '../support/harness.js';
import { formatCsv } from './shop.js';

const waitMs = 600_000;

export interface Progress {
  readonly state: string;
  readonly done: number;
}

export class ShopBrowser {
  /** The responses with an error. A lost connection is not among them. */
  readonly refusals: string[] = [];

  constructor(private readonly ports: readonly number[]) {}

  /** Uploads rows, beginning at the given replica, until the shop has accepted them. Resolves with the ID of the job. */
  upload(upload: string, rows: readonly string[], replica: number): Promise<string> {
    const body = new FormData();
    body.set('file', new Blob([formatCsv(rows)]));
    body.set('upload', upload);
    body.set('email', `${upload}@example.com`);
    const post = async () => {
      const response = await this.#ask(replica++, 'imports', { method: 'POST', body });
      return response && ((await response.json()) as { id: string }).id;
    };
    return until(`the shop has accepted ${upload}`, post, waitMs);
  }

  /** Like an `EventSource`, connects again until the job has succeeded. Adds one list of events to `streams` for each connection. */
  async follow(job: string, streams: Progress[][]): Promise<void> {
    let replica = 0;
    const listen = async () => {
      const response = await this.#ask(replica++, `imports/${job}/progress`);
      if (response === undefined) return false;
      streams.push([]);
      await readEvents(response, streams.at(-1)!).catch(() => undefined);
      return streams.at(-1)!.at(-1)?.state === 'succeeded';
    };
    await until(`the progress of ${job} has ended`, listen, waitMs);
  }

  async #ask(replica: number, path: string, init?: RequestInit): Promise<Response | undefined> {
    const url = `http://localhost:${this.ports[replica % this.ports.length]}/${path}`;
    const response = await fetch(url, init).catch(() => undefined);
    if (response?.ok !== false) return response;
    this.refusals.push(`${path}: ${await response.text()}`);
    return undefined;
  }
}

async function readEvents(response: Response, events: Progress[]): Promise<void> {
  let rest = '';
  for await (const text of response.body!.pipeThrough(new TextDecoderStream())) {
    const lines = (rest + text).split('\n');
    rest = lines.pop()!;
    for (const line of lines) if (line.startsWith('data: {')) events.push(JSON.parse(line.slice(6)) as Progress);
  }
}
