import { readdirSync } from 'node:fs';
import { Readable } from 'node:stream';
import { BundleCache, createBundle, encodeBundle } from '@das/bundles';
import { parseJobId } from '@das/kernel';
import { createId } from '@das/platform/basics';
import { FakeClock } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { JobBundles } from './job-bundles.js';

const bundle = createBundle([{ path: 'private.py', executable: false, data: Buffer.from('KEY = 1') }]);
const first = parseJobId('j-1');
const second = parseJobId('j-2');

function create() {
  const folder = createTestFolder();
  const fetch = jest.fn(async () => Readable.from(encodeBundle(bundle)));
  const cache = new BundleCache({ folder, fetch, createId, bytesMax: 0, clock: new FakeClock(), onFault: jest.fn() });
  return { folder, fetch, bundles: new JobBundles(cache) };
}

it('deletes a bundle after its last job and its last worker', async () => {
  const { folder, fetch, bundles } = create();
  for (const job of [first, first, second]) await bundles.hold(job, bundle.digest);
  await bundles.forget(first);
  const worker = await bundles.lease(bundle.digest);
  await bundles.close();
  expect(String(await worker.readBytes('private.py'))).toBe('KEY = 1');
  worker.release();
  await bundles.close();
  expect(readdirSync(folder)).toEqual([]);
  expect(fetch.mock.calls.length).toBe(1);
});

it('repeats a failed fetch, and deletes a bundle whose job has ended during the fetch', async () => {
  const { folder, fetch, bundles } = create();
  fetch.mockRejectedValueOnce(new Error('outage'));
  await expect(bundles.hold(first, bundle.digest)).rejects.toThrow('outage');
  await Promise.all([bundles.hold(first, bundle.digest), bundles.close()]);
  expect(readdirSync(folder)).toEqual([]);
});
