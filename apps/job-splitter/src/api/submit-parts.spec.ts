// @tier ci
import { request as httpRequest } from 'node:http';
import { gzipSync } from 'node:zlib';
import { natsServer } from '@das/testing';
import { readInput } from '../testing/fake-store.js';
import { restToken, testApi } from '../testing/test-api.js';

const text = 'def map(item):\n    return item\n';

describe('submitting a job in parts', () => {
  const nats = natsServer();
  const api = testApi(nats);
  beforeEach(() => {
    api.store.onAppended = () => undefined;
    api.store.onAbandoned = () => undefined;
    api.store.answersLost = false;
  });

  const post = () => api.rest.post('/v1/jobs');
  /** Submits a script and one file of items. */
  const upload = (input: string | Buffer, name = 'input') =>
    post().attach('code', Buffer.from(text), 'job.py').attach('input', Buffer.from(input), name);
  const manyLines = '{"pad":"xxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxxx"}\n'.repeat(20_000);

  it('reads the script from the part code and the items from the part input', async () => {
    const { status, body } = await post()
      .field('spec', JSON.stringify({ input: { format: 'lines' }, retries: 0 }))
      .attach('code', Buffer.from(text), 'square.py')
      .attach('input', Buffer.from('a\r\n\nb'), 'lines.txt');
    expect(status).toBe(202);
    expect(readInput(api.store.job(body.id))).toBe('"a"\n""\n"b"\n');
    expect(api.store.job(body.id).spec).toMatchObject({
      filename: 'square.py',
      name: 'square.py',
      options: { retries: 0 },
    });
  });

  it('applies the options for tables, or refuses them', async () => {
    const submit = (input: object) =>
      post()
        .field('spec', JSON.stringify({ code: { text }, input }))
        .attach('input', Buffer.from('101|5.5\n'), 'n');
    const { body } = await submit({ format: 'auto', delimiter: '|', header: false });
    expect(readInput(api.store.job(body.id))).toBe('["101","5.5"]\n');
    expect((await submit({ format: 'lines', header: false })).body).toMatchObject({ field: 'input.header' });
    expect((await submit({ format: 'csv', delimiter: '||' })).body).toMatchObject({ field: 'input.delimiter' });
  });

  it('uses only the first items for a sample, and discards the rest of a large upload', async () => {
    const sample = async (input: object, file?: string) => {
      const all = post().field('spec', JSON.stringify({ code: { text }, sample: 2, ...input }));
      const { body } = await (file === undefined ? all : all.attach('input', Buffer.from(file), 'lines.ndjson'));
      return api.store.job(body.id);
    };
    expect(readInput(await sample({}, manyLines))).toBe(manyLines.slice(0, 2 * manyLines.indexOf('\n') + 2));
    expect(readInput(await sample({ input: { items: ['a', 'b', 'c'] } }))).toBe('"a"\n"b"\n');
    expect(await sample({ input: { range: [5, 100] } })).toMatchObject({ items: 2, spec: { options: { sample: 2 } } });
  });

  it('decodes a script with the encoding that it declares', async () => {
    const latin = `# coding: latin-1\n${text}x = "caf\u00e9"\n`;
    const { body } = await post()
      .attach('code', Buffer.from(latin, 'latin1'), 'job.py')
      .attach('input', Buffer.from('1\n'), 'input');
    expect(api.store.readCode(api.store.job(body.id))).toBe(latin);
  });

  it('reads each file of the input from its own beginning, and describes them', async () => {
    const { body } = await upload('id,n\n1,a', 'jan.csv')
      .attach('input', gzipSync('id,n\n2,b\n'), 'feb.csv.gz')
      .attach('input', Buffer.from('[3,4]'), 'x.json');
    expect(readInput(api.store.job(body.id))).toBe('{"id":"1","n":"a"}\n{"id":"2","n":"b"}\n3\n4\n');
    expect(body.input).toBe('rows and elements of 3 files (id, n)');
  });

  it('accepts many small files, and pauses the request while they wait', async () => {
    const sent = post().attach('code', Buffer.from(text), 'job.py');
    for (let file = 0; file < 2_000; file++) sent.attach('input', Buffer.from(`${file}`), `${file}.txt`);
    const { body } = await sent;
    expect(readInput(api.store.job(body.id)).split('\n')).toEqual([...Array(2_000).keys(), ''].map(String));
  });

  it('accepts many small files that arrive at once, and adds each of them once', async () => {
    const head = (name: string, file: string): string =>
      `--x\r\nContent-Disposition: form-data; name="${name}"; filename="${file}"\r\n\r\n`;
    const files = Array.from({ length: 5_000 }, (_, n) => `${head('input', `${n}.txt`)}${n}\r\n`);
    const response = await fetch(`${api.url}/v1/jobs`, {
      method: 'POST',
      headers: { authorization: `Bearer ${restToken}`, 'content-type': 'multipart/form-data; boundary=x' },
      body: `${head('code', 'job.py')}${text}\r\n${files.join('')}--x--\r\n`,
    });
    const { id } = (await response.json()) as { id: string };
    expect(readInput(api.store.job(id)).split('\n')).toEqual([...Array(5_000).keys(), ''].map(String));
  });

  it('reads the input as NDJSON by default, and needs no spec', async () => {
    const { body } = await upload('1\n[2]\n');
    expect(readInput(api.store.job(body.id))).toBe('1\n[2]\n');
  });

  it('stores a large input in order, one block at a time, and seals it', async () => {
    const lines = Array.from({ length: 3_000 }, (_, i) => JSON.stringify({ i, pad: 'x'.repeat(400) }));
    const { status, body } = await upload(lines.join('\n'));
    expect({ status, items: body.items }).toMatchObject({ status: 202, items: { total: 3_000, final: true } });
    const { blocks } = api.store.job(body.id);
    expect(blocks.map(({ no }) => no)).toEqual(blocks.map((_, no) => no));
    expect(blocks.length).toBeGreaterThan(4);
    expect(readInput(api.store.job(body.id))).toBe(`${lines.join('\n')}\n`);
    expect(api.store.appending.most).toBe(1);
  });

  it('accepts a sealed upload although the reply of the store was lost, and does not abandon the job', async () => {
    const before = api.store.abandoned.length;
    api.store.onAppended = () => (api.store.loseNextReply = true);
    const { status, body } = await upload(manyLines);
    expect({ status, state: body.state, abandonedLength: api.store.abandoned.length }).toEqual({
      status: 202,
      state: 'running',
      abandonedLength: before,
    });
  });

  it('reports that the upload paused for too long if its job was deleted during the upload', async () => {
    api.store.onAppended = () => api.store.jobs.clear();
    const { status, body } = await upload(manyLines);
    expect({ status, code: body.code, detail: body.detail }).toEqual({
      status: 409,
      code: 'JOB_ENDED',
      detail: 'the upload paused for more than 10 minutes, so its job was deleted',
    });
  });

  it('rejects a large input with an invalid line, reports the line, and abandons the job', async () => {
    const before = api.store.abandoned.length;
    const { status, body } = await upload(`${manyLines}oops\n`);
    expect({ status, code: body.code, line: body.line, text: body.text }).toEqual({
      status: 400,
      code: 'INPUT_NOT_JSON',
      line: 20_001,
      text: 'oops',
    });
    expect(api.store.abandoned).toHaveLength(before + 1);
  });

  it('rejects an invalid line at once and discards the rest of the upload, so that the client receives the response', async () => {
    const rest = Buffer.alloc(48 * 1024 * 1024, '{"n":1}\n');
    const { status, body } = await upload(Buffer.concat([Buffer.from('{\n'), rest]), 'x.ndjson');
    expect({ status, code: body.code, line: body.line }).toEqual({ status: 400, code: 'INPUT_NOT_JSON', line: 1 });
  });

  it('abandons the job if the client disconnects during the upload', async () => {
    const abandoned = new Promise<void>((resolve) => (api.store.onAbandoned = resolve));
    const begun = new Promise<void>((resolve) => (api.store.onAppended = resolve));
    const sending = httpRequest(`${api.url}/v1/jobs`, {
      method: 'POST',
      headers: { authorization: `Bearer ${restToken}`, 'content-type': 'multipart/form-data; boundary=x' },
    });
    sending.on('error', () => undefined);
    const head = (name: string): string => `--x\r\nContent-Disposition: form-data; name="${name}"\r\n\r\n`;
    sending.write(`${head('code')}${text}\r\n${head('input')}${'"some item"\n'.repeat(100_000)}`);
    await begun;
    sending.destroy();
    await abandoned;
  });

  it.each([
    ['an unknown part', () => post().field('spec', '{}').field('inputs', '1'), 'inputs'],
    [
      'a part after the input',
      () =>
        post().attach('code', Buffer.from(text), 'j.py').attach('input', Buffer.from('1\n'), 'i').field('spec', '{}'),
      'spec',
    ],
    [
      'the input as the first part',
      () => post().attach('input', Buffer.from(manyLines), 'i').field('spec', '{}'),
      'before the part `input`',
    ],
    [
      'a misnamed option',
      () => post().field('spec', JSON.stringify({ code: { text }, timeout: 1 })),
      'did you mean timeoutMs?',
    ],
    ['a part twice', () => post().field('spec', '{}').field('spec', '{}'), 'twice'],
    ['a spec that is not JSON', () => post().field('spec', '{'), 'spec is not JSON'],
    [
      'the script twice',
      () =>
        post()
          .field('spec', JSON.stringify({ code: { text } }))
          .attach('code', Buffer.from(text), 'j.py'),
      'twice',
    ],
  ])('rejects %s', async (_what, send, expected) => {
    const { status, body } = await send();
    expect({ status, code: body.code }).toEqual({ status: 400, code: 'REQUEST_INVALID' });
    expect(body.detail).toContain(expected);
  });

  it('suggests a tar archive if the format is files and the input is other text', async () => {
    const { body } = await post()
      .field('spec', JSON.stringify({ code: { text }, input: { format: 'files' } }))
      .attach('input', Buffer.from('hello\n'), 'a.txt');
    expect(body.hint).toContain('tar archive');
  });

  it('rejects an incomplete body, and a missing input', async () => {
    const type = 'multipart/form-data; boundary=x';
    const part = (name: string, body: string): string =>
      `--x\r\nContent-Disposition: form-data; name="${name}"\r\n\r\n${body}\r\n`;
    const cutOff = await post()
      .set('Content-Type', type)
      .send(`${part('code', text)}${part('input', '1\n2\n')}`);
    expect({ status: cutOff.status, code: cutOff.body.code }).toEqual({ status: 400, code: 'REQUEST_INVALID' });
    const missing = await post()
      .set('Content-Type', type)
      .send(`${part('spec', '{"input":{"format":"lines"}}')}${part('code', text)}--x--`);
    expect({ status: missing.status, code: missing.body.code }).toEqual({ status: 400, code: 'INPUT_MISSING' });
  });
});
