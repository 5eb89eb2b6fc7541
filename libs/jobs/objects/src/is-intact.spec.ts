import { createBundle, encodeBundle, sha256 } from '@das/bundles';
import { isIntact } from './is-intact.js';

const data = Buffer.from('x');
const bundle = createBundle([{ path: 'main.py', executable: false, data }]);

it.each([
  ['file', { sha256: sha256(data) }, data],
  ['bundle', { sha256: bundle.digest, files: 1 }, Buffer.concat([...encodeBundle(bundle)])],
])('tells a good %s from one that is changed, short or missing', async (_, name, good) => {
  const check = (page: Uint8Array | undefined) =>
    isIntact(
      { get: async (_key: string, at: number) => [page][at] },
      {
        ...name,
        key: 'k',
        bytes: good.length,
      },
    );
  const short = good.subarray(0, -1);
  const pages = [good, Buffer.concat([short, Buffer.from('y')]), short, undefined];
  expect(await Promise.all(pages.map(check))).toEqual([true, false, false, false]);
});
