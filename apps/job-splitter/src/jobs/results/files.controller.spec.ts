import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import type { ObjectClient } from '@das/objects';
import { Header } from 'tar';
import { toTar } from './files.controller.js';

it('dates the entries of a tar archive', async () => {
  const files = Readable.from([{ file: { path: 'a', bytes: 0, sha256: '' } }]);
  const objects = { read: () => Readable.from([]) } as unknown as ObjectClient;
  const time = new Date('2026-01-02T03:04:05Z');
  expect(new Header(await buffer(toTar(files, objects, time))).mtime).toEqual(time);
});
