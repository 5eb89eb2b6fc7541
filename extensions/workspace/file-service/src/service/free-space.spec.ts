import fs from 'node:fs';
import type { FileChange } from '@das/contracts/file-protocol';
import { ServedHome } from '../testing/served-home.js';

const blockBytes = 4_096;
const content = Buffer.from('x');
const full = { refusal: { kind: 'submitterDisk', detail: 'ENOSPC' } };
/** One byte in each of 100 blocks. */
const pieces = Array.from({ length: 100 }, (_, block) => ({ change: 0, offset: block * blockBytes, content }));
const sizes = { set: {}, bytes: 100 * blockBytes, dataBytes: 100 };
let home: ServedHome;

// The project has 20 blocks above the reserve of its disk.
beforeEach(async () => {
  home = new ServedHome();
  home.write({ 'p/old': '' });
  await home.open();
  const countUsed = () => home.listAll().reduce((sum, name) => sum + fs.lstatSync(home.at(`p/${name}`)).size, 0);
  const readDisk = () => ({ bavail: 70 - countUsed() / blockBytes, blocks: 1_000, bsize: blockBytes });
  jest.spyOn(fs, 'statfsSync').mockImplementation(readDisk as never);
});
afterEach(() => (jest.restoreAllMocks(), home.service.close()));

const send = (changes: FileChange[], sent: typeof pieces = []) => home.end({ changes, pieces: sent });

describe('a node cannot fill the disk', () => {
  it('with one byte in each block of a new file', async () =>
    expect(await send([{ kind: 'create', path: home.at('p/a'), attributes: [], ...sizes }], pieces)).toMatchObject(
      full,
    ));

  it('with one byte in each block of an existing file', async () =>
    expect(await send([{ kind: 'write', path: home.at('p/old'), keptBytes: 0, ...sizes }], pieces)).toMatchObject(
      full,
    ));

  it('with folders', async () =>
    expect(
      await send(pieces.map((_, at) => ({ kind: 'folder', path: home.at(`p/${at}`), mode: 0o755 }))),
    ).toMatchObject(full));

  it('with results', async () => expect(await home.end({ content: Buffer.alloc(sizes.bytes) })).toMatchObject(full));
});
