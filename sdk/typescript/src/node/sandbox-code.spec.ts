import { text } from 'node:stream/consumers';
import { type ClusterClient, ProblemError } from '@das/api-client';
import type { UnlinkedFile } from '@das/bundles';
import { api } from '@das/contracts';
import type { PackedCode } from '../submission.js';
import { SandboxCode } from './sandbox-code.js';

const { signal } = new AbortController();
const refuse = (code: 'CODE_NOT_FOUND' | 'OBJECT_NOT_FOUND' | 'REQUEST_INVALID') =>
  Promise.reject(new ProblemError({ type: '', title: '', status: 404, detail: code, code }));

/** The code has one object, and the cluster notes each request. */
function setUp() {
  const stored = new Map<string, string>();
  const requests: string[] = [];
  const call = async (operation: unknown, _: unknown, { upload }: { upload: Blob }) => {
    requests.push(operation === api.putObject ? 'put' : 'ask');
    if (operation === api.findCode) return stored.has('bundle') ? {} : refuse('CODE_NOT_FOUND');
    if (operation === api.putObject) stored.set('font', await text(upload.stream()));
    return { sha256: stored.has('font') ? [] : ['font'] };
  };
  const send = async ({ archive }: PackedCode) => {
    requests.push(archive ? 'archive' : 'digest');
    if (archive) stored.set('bundle', await archive.text());
    if (!stored.has('bundle')) return refuse('CODE_NOT_FOUND');
    return stored.has('font') ? `${stored.get('bundle')} ${stored.get('font')}` : refuse('OBJECT_NOT_FOUND');
  };
  const pack = jest.fn(async (file: UnlinkedFile) => {
    const font = { name: 'font', sha256: 'font', isCopy: true, ...(await file.append([Buffer.from('serif')])) };
    const { read } = await file.append([Buffer.from(`version ${pack.mock.calls.length}`)]);
    return { fields: {}, bundle: { digest: 'bundle', encode: read, objects: [font] } };
  }) as jest.Mock;
  const code = new SandboxCode({ call } as unknown as ClusterClient, pack);
  const submit = (count: number) => Promise.all(Array.from({ length: count }, () => code.submit(send, signal)));
  return { stored, requests, pack, code, send, submit };
}

it('simultaneous jobs upload the code once, and a later job needs one request', async () => {
  const { requests, code, submit } = setUp();
  expect(await submit(3)).toEqual(Array(3).fill('version 1 serif'));
  expect(requests.splice(0)).toEqual(['ask', 'put', 'ask', 'archive', 'digest', 'digest']);
  await submit(1);
  expect(requests).toEqual(['digest']);
  await code.close();
});

it.each([
  ['bundle', 'archive'],
  ['font', 'put'],
])('a lost %s is uploaded once more, from the first version', async (lost, upload) => {
  const { stored, requests, code, submit } = setUp();
  await submit(1);
  stored.delete(lost);
  requests.length = 0;
  expect(await submit(3)).toEqual(Array(3).fill('version 1 serif'));
  expect(requests.filter((name) => name === 'put' || name === 'archive')).toEqual([upload]);
  await code.close();
});

it('a failed packing is not kept', async () => {
  const { pack, code, submit } = setUp();
  pack.mockRejectedValueOnce(new Error('no such file'));
  await expect(submit(2)).rejects.toThrow('no such file');
  expect(await submit(1)).toEqual(['version 2 serif']);
  await code.close();
});

it('the refusal or the abort of one job does not affect the others', async () => {
  const { code, send, submit } = setUp();
  const stop = new AbortController();
  const jobs = [code.submit(send, stop.signal), code.submit(() => refuse('REQUEST_INVALID'), signal), submit(1)];
  stop.abort(new Error('given up'));
  expect(await Promise.allSettled(jobs)).toMatchObject([
    { reason: { message: 'given up' } },
    { reason: { problem: { code: 'REQUEST_INVALID' } } },
    { value: ['version 1 serif'] },
  ]);
  await code.close();
});

it('a submission that has begun can still read the code after `close`', async () => {
  const { code, submit } = setUp();
  expect(await Promise.all([submit(1), code.close()])).toEqual([['version 1 serif'], undefined]);
});
