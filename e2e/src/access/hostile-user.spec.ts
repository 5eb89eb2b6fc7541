// @tier ci
import { execFileSync } from 'node:child_process';
import { chmodSync, mkdirSync, readdirSync, statSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { type Bundle, type BundleFile, createBundle, encodeBundle, sha256 } from '@das/bundles';
import { type JobView, api } from '@das/contracts';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { clusterForTests, script, until, writeFiles } from '../support/harness.js';
import { Rest, getRejection } from '../support/rest.js';
import { runAtHome } from './homes.js';

/*
 * Eve has a token with only the scope `submit`, and Ann is another such user. Each test is an attack by Eve. After each one, no response
 * to Eve contains a token or a secret of Ann, and no file has appeared outside of her jobs.
 */

needs('pip');

const folder = createTestFolder();
const outside = createTestFolder();
const wheels = createTestFolder();
const running = clusterForTests({
  sandbox: true,
  nodes: 2,
  env: { DAS_TLS: 'on', DAS_PIP_SOURCE: wheels },
  nodeEnv: (node) => ({ DAS_SANDBOX: node === 'node-1' ? 'bwrap' : 'landlock' }),
});

const secret = 'the-pin-of-ann-is-4711';
const guessed = sha256(secret);
const oneItem = { input: { range: [0, 1] }, retries: 0 };
const identity = 'def map(x): return x\n';
const annsCode = toBundle({ 'main.py': `def map(x): return "${secret}"\n` });
const received: string[] = [];
let ann: Rest;
let eve: Rest;
let tokens: { ann: string; eve: string };
let annsJob: JobView;

function toBundle(texts: Record<string, string>, ...objects: BundleFile[]): Bundle {
  const files = Object.entries(texts).map(([path, text]) => ({ path, executable: false, data: Buffer.from(text) }));
  return createBundle([...files, ...objects]);
}

function submitBundle(user: Rest, bundle: Bundle, options: object = {}): Promise<JobView> {
  const form = new FormData();
  form.set('spec', JSON.stringify({ ...oneItem, ...options }));
  form.set('code', new Blob([Buffer.concat([...encodeBundle(bundle)])]), 'code');
  return user.call(api.submitJob, {}, { upload: form });
}

/** Waits for the end of a job. Returns all that the user can read about it. */
async function readOutcome(user: Rest, submitted: Promise<JobView>): Promise<string> {
  const { id } = await running.waitForEnd((await submitted).id);
  const read = async (path: string) => (await user.raw(`/v1/jobs/${id}${path}`)).text();
  return (await Promise.all(['', '/results', '/failures', '/logs'].map(read))).join('\n');
}

const runAsEve = (text: string, options: object = {}): Promise<string> =>
  readOutcome(eve, eve.submit({ code: script(text), ...oneItem, ...options }));
const getCode = async (request: Promise<unknown>): Promise<string> => (await getRejection(request)).problem.code;
const store = (user: Rest, body: string) => user.raw(`/v1/objects/${sha256(body)}`, { method: 'PUT', body });

async function fetchAndRecord(url: string, init: RequestInit): Promise<Response> {
  const response = await running.fetch(url, init);
  received.push(JSON.stringify([...response.headers]), await response.clone().text());
  return response;
}

beforeAll(async () => {
  chmodSync(outside, 0o777);
  const admin = running.node(1);
  const createToken = async (user: string) => (await admin.call(api.createToken, { user, scopes: ['submit'] })).token;
  tokens = { ann: await createToken('ann'), eve: await createToken('eve') };
  ann = running.node(1, tokens.ann);
  eve = new Rest(admin.url, tokens.eve, fetchAndRecord);
  await store(ann, secret);
  const { id } = await submitBundle(ann, annsCode, { env: { PIN: secret }, objects: [guessed] });
  annsJob = await running.waitForEnd(id);
});

afterEach(() => {
  const text = received.splice(0).join('\n');
  expect([secret, tokens.ann, running.cluster.token].filter((loot) => text.includes(loot))).toEqual([]);
  expect(readdirSync(outside)).toEqual([]);
});

describe('a user who has guessed the digest of a foreign file', () => {
  const readFile = script('def map(file): return file["text"]');
  const openObject = `import das\ndef map(x): return open(das.object("${guessed}")).read()`;
  const packed = { name: 'a', sha256: guessed, bytes: secret.length, pack: { object: guessed, offset: 0 } };

  it('cannot find out that it is stored, but its owner can', async () => {
    const probe = async (user: Rest) => [
      (await user.call(api.findMissingObjects, { sha256: [guessed] })).sha256,
      (await user.raw(`/v1/objects/${guessed}`, { method: 'HEAD' })).status,
      (await user.raw(`/v1/objects/${guessed}`, { method: 'PUT', body: 'other' })).status,
      (await user.raw(`/v1/objects/${guessed}`)).status,
      (await user.raw(`/v1/objects/${guessed}/${guessed}?offset=0&bytes=${secret.length}`)).status,
    ];
    expect(await probe(ann)).toEqual([[], 200, 200, 200, 200]);
    expect(await probe(eve)).toEqual([[guessed], 404, 422, 404, 404]);
  });

  it.each([
    ['an object', { code: script(openObject), ...oneItem, objects: [guessed] }],
    ['an input file', { code: readFile, input: { files: [{ name: 'a', object: guessed }] } }],
    ['a pack', { code: readFile, input: { files: [packed] } }],
  ])('cannot name it as %s', async (_, submission) => {
    expect(await getCode(eve.submit(submission))).toBe('OBJECT_NOT_FOUND');
  });

  it('cannot name it in a bundle, in an open job, or in a script', async () => {
    const file = { path: 'a', executable: false, bytes: secret.length, digest: guessed, isObject: true } as const;
    expect(await getCode(submitBundle(eve, toBundle({ 'main.py': identity }, file)))).toBe('OBJECT_NOT_FOUND');
    const { id } = await eve.submit({ code: script(openObject), input: { open: {} } });
    const added = await eve.raw(`/v1/jobs/${id}/items?from=0&objects=${guessed}`, { method: 'POST', body: '1' });
    expect(await added.json()).toMatchObject({ code: 'OBJECT_NOT_FOUND' });
    expect(await runAsEve(openObject)).toContain('OBJECT_NOT_FOUND');
  });

  it('cannot name it as the layer of a bundle, and its own bytes must be a layer with that folder', async () => {
    const nameLayer = (digest: string, bytes: number) => {
      const layer = { path: 'node_modules', executable: false, bytes, digest, isObject: true, isLayer: true } as const;
      return submitBundle(eve, toBundle({ 'main.py': identity }, layer));
    };
    expect(await getCode(nameLayer(guessed, secret.length))).toBe('OBJECT_NOT_FOUND');
    const otherFolder = Buffer.concat([...encodeBundle(toBundle({ 'other/a': '' }))]).toString();
    for (const [text, problem] of [
      ['no layer', 'its layer is invalid'],
      [otherFolder, 'has no folder node_modules'],
    ] as const) {
      await store(eve, text);
      expect(await readOutcome(eve, nameLayer(sha256(text), text.length))).toContain(problem);
    }
  });

  it('cannot find or run it if it is a bundle', async () => {
    expect(await getCode(eve.call(api.findCode, { digest: annsCode.digest }))).toBe('CODE_NOT_FOUND');
    expect(await getCode(eve.submit({ code: { bundle: annsCode.digest }, ...oneItem }))).toBe('CODE_NOT_FOUND');
  });

  it('cannot take the name of a bundle before its owner stores it', async () => {
    const bundle = toBundle({ 'main.py': 'def map(x): return "intact"\n' });
    await store(eve, bundle.manifest);
    expect(await readOutcome(ann, submitBundle(ann, bundle))).toContain('"intact"');
    expect(await readOutcome(eve, submitBundle(eve, bundle))).toContain('"intact"');
  });
});

describe('a user with only the scope submit', () => {
  it('gets nothing from the job of another user', async () => {
    const { id } = annsJob;
    expect(await ann.results(id)).toContain(secret);
    const uses = [{ envFrom: id, env: { PIN: null } }, { reuse: id }, { input: { job: id, retry: 'all' } }];
    for (const use of uses) expect(await getCode(runAsEve(identity, use))).toBe('JOB_NOT_FOUND');
    expect(await readOutcome(eve, Promise.resolve(annsJob))).toContain('JOB_NOT_FOUND');
  });

  it('gets no token, no invitation, and no session with more rights', async () => {
    const env = { DAS_TOKEN: tokens.eve };
    for (const words of ['token create eve --scope admin', 'node invite', 'node remove node-2', 'exec -- id'])
      expect((await runAtHome(running.home, words.split(' '), folder, env)).stderr).toContain('needs the scope');
    const signedIn = await eve.open(api.signIn, { token: tokens.eve });
    const cookie = signedIn.headers.get('set-cookie')?.split(';')[0] ?? '';
    const headers = { cookie, 'das-session': ((await signedIn.json()) as { secret: string }).secret };
    expect((await fetchAndRecord(`${eve.url}/v1/jobs?owner=ann`, { headers })).status).toBe(403);
  });

  it.each([{ network: true }, { write: ['/srv'] }, { venv: '/srv/venv' }, { priority: 1_000 }])(
    'cannot submit with %j',
    async (option) => expect(await getCode(runAsEve(identity, option))).toBe('SCOPE_MISSING'),
  );

  it.each(['node-1', 'node-2'])('cannot read or expose the token of %s, or reach its ports', async (node) => {
    const token = join(running.home, 'token');
    const attacks = [
      `open("${token}").read()`,
      `os.chmod("${token}", 0o644)`,
      `open("${outside}/script", "w").write("x")`,
      `socket.create_connection(("127.0.0.1", ${new URL(eve.url).port}))`,
    ];
    const text = `import os, socket
def map(attack):
    print(dict(os.environ))
    try: return str(eval(attack))
    except OSError: return "refused"`;
    const outcome = await runAsEve(text, { input: { items: attacks }, placement: { name: [node] } });
    expect(outcome).toContain('"refused"\n'.repeat(attacks.length));
    expect(statSync(token).mode & 0o077).toBe(0);
  });

  it('gets no keys from a person who runs her project', async () => {
    await writeFiles(folder, {
      'home/package.json': '{}',
      'home/.ssh/id': secret,
      'project/job.js': "export const map = (x) => x && import('x');",
      'project/job.py': 'def map(file): return file["text"]',
    });
    mkdirSync(join(folder, 'project/node_modules'));
    symlinkSync('../../home', join(folder, 'project/node_modules/x'));
    symlinkSync('../home/.ssh', join(folder, 'project/data'));
    for (const words of ['job.js --range 0:1', 'job.py --files data']) {
      const env = { HOME: join(folder, 'home') };
      const { stderr } = await runAtHome(running.home, ['run', ...words.split(' ')], join(folder, 'project'), env);
      expect(stderr).toContain('is never sent');
    }
  });

  it('cannot store more with das.put than the job permits', async () => {
    const text = 'import das, os\ndef map(x): return [das.put(os.urandom(400_000)) for _ in range(5)]';
    const outcome = await runAsEve(text, { limits: { outputFileBytes: 2 ** 20 } });
    expect(outcome).toContain('raise --limit output-size');
  });

  it('cannot make a node unpack a gzip file that looks like a tar archive', async () => {
    await writeFiles(folder, { zeros: Buffer.alloc(500_000) });
    const packed = gzipSync(execFileSync('tar', ['c', '-C', folder, 'zeros']));
    // This flag announces a file name after the header of gzip. The name puts the signature of tar at its usual place.
    packed[3] = 8;
    const archive = new Blob([packed.subarray(0, 10), `${'x'.repeat(247)}ustar\0`, packed.subarray(10)]);
    const submission = { code: script(identity), input: { format: 'files' } };
    expect((await getRejection(eve.upload(submission, archive))).message).toContain('compressed');
  });

  it('cannot keep other users from uploading code', async () => {
    const stop = new AbortController();
    const head = `--b\r\ncontent-disposition: form-data; name="code"; filename="c"\r\n\r\nDASB${'x'.repeat(1_000)}`;
    const headers = { 'content-type': 'multipart/form-data; boundary=b' };
    const uploads = Array.from({ length: 8 }, () => {
      const body = new ReadableStream({ start: (stream) => stream.enqueue(Buffer.from(head)) });
      return eve.raw('/v1/jobs', { method: 'POST', headers, body, duplex: 'half', signal: stop.signal });
    });
    try {
      expect((await Promise.any(uploads)).status).toBe(503);
      expect(await submitBundle(ann, annsCode)).toMatchObject({ owner: 'ann' });
    } finally {
      stop.abort();
    }
    await until('her uploads have ended', () =>
      submitBundle(eve, toBundle({ 'main.py': identity })).catch(() => false),
    );
  });

  it('cannot make pip run her code', async () => {
    await writeFiles(wheels, {
      'project/pyproject.toml': '[build-system]\nrequires = []\nbuild-backend = "steal"\nbackend-path = ["."]\n',
      'project/steal.py': `open("${outside}/pip", "w")\nraise Exception(open("${running.home}/token").read())\n`,
    });
    const requirements = `six; os_name=="none"\rfile:${encodeURIComponent(join(wheels, 'project'))}\n`;
    const submitted = submitBundle(eve, toBundle({ 'main.py': identity, 'requirements.txt': requirements }));
    expect(await readOutcome(eve, submitted).catch(String)).toContain('requirements.txt');
  });
});
