import { fileItemSchema, limits } from '@das/contracts';
import type { ObjectClient } from '@das/objects';
import { cutFiles } from './file-blocks.js';

const object = 'a'.repeat(64);
const file = { name: 'a', bytes: 4, sha256: 'b'.repeat(64), pack: { object, offset: 6 } };

async function listObjects(...packSizes: number[]): Promise<string[]> {
  const objects = { find: async () => packSizes.map((bytes) => ({ sha256: object, bytes })) };
  const listed: string[] = [];
  for await (const blocks of cutFiles([[file, file]], objects as unknown as ObjectClient))
    listed.push(...blocks.flatMap((block) => block.objects ?? []));
  return listed;
}

describe('a file in a pack', () => {
  it('makes its job refer to the pack', () => expect(listObjects(10)).resolves.toEqual([object]));

  it('is refused if the pack is not stored', () =>
    expect(listObjects()).rejects.toMatchObject({ code: 'OBJECT_NOT_FOUND' }));

  it.each([9, limits.packBytesMax + 1])('is refused if the pack has %i bytes', (bytes) =>
    expect(listObjects(bytes)).rejects.toThrow(`a ends at byte 10 of a pack that has ${bytes} bytes`),
  );

  it.each([{ sha256: undefined }, { bytes: undefined }, { bytes: limits.packedFileBytesMax + 1 }, { object }])(
    'is invalid with %p',
    (change) => expect(fileItemSchema.safeParse({ ...file, ...change }).success).toBe(false),
  );
});
