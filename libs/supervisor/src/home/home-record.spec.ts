import { chmodSync } from 'node:fs';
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
