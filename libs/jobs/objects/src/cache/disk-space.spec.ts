import { statfs } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { DiskSpace } from './disk-space.js';

const gib = 1024 ** 3;

describe('DiskSpace', () => {
  let wanted: number[];
  /** Opens a space in which about `available` bytes can be written. */
  const open = async (available: number): Promise<DiskSpace> => {
    wanted = [];
    const { bavail, bsize } = await statfs(tmpdir());
    const makeRoom = async (bytes: number) => void wanted.push(bytes);
    return new DiskSpace({ folder: tmpdir(), freeBytesMin: bavail * bsize - available, makeRoom });
  };
  const full = { code: 'OBJECTS_FULL', message: expect.stringMatching(/^a file of 4 GiB does not fit .+ are free$/) };

  it('refuses a file if it does not fit even after unused files were deleted', async () => {
    const write = jest.fn();
    await expect((await open(gib)).use(4 * gib, write)).rejects.toMatchObject(full);
    expect(write.mock.calls.length).toBe(0);
    expect(wanted.length).toBe(1);
    expect(Math.round(wanted[0]! / gib)).toBe(3);
  });

  it('reserves space only for the bytes that running writes have not written yet', async () => {
    const space = await open(6 * gib);
    const write = async () => 'written';
    await space.use(4 * gib, async (onWritten) => {
      await expect(space.use(4 * gib, write)).rejects.toMatchObject(full);
      onWritten(3 * gib);
      expect(await space.use(4 * gib, write)).toBe('written');
    });
    expect(await space.use(4 * gib, write)).toBe('written');
  });
});
