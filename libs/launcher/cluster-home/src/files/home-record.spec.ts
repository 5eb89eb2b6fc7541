import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { readHomeRecord, updateHomeRecord } from './home-record.js';

it('saved settings are refused if their file is not private, as after `git clone`', async () => {
  const home = createTestFolder();
  const up = { options: {}, settings: { DAS_PYTHON: './program' } };
  await updateHomeRecord(home, { up });
  expect((await readHomeRecord(home)).up).toEqual(up);
  chmodSync(join(home, 'home.json'), 0o644);
  await expect(readHomeRecord(home)).rejects.toThrow('is not private');
  // An update would write a private file, and so make the settings look trustworthy.
  await expect(updateHomeRecord(home, { natsPort: 1 })).rejects.toThrow('is not private');
});

it.each(['', '{"up":', '{"up":{"options":{"nodes":[]},"settings":{}}}'])(
  'a damaged file is neither ignored nor replaced: %j',
  async (text) => {
    const home = createTestFolder();
    writeFileSync(join(home, 'home.json'), text, { mode: 0o600 });
    await expect(readHomeRecord(home)).rejects.toThrow('is damaged');
    await expect(updateHomeRecord(home, { natsPort: 1 })).rejects.toThrow('is damaged');
  },
);
