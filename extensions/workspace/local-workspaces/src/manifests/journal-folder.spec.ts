import { createTestFolder } from '@das/testing/folder';
import { JournalFolder } from './journal-folder.js';

it('reads a journal again if its worker was just appending to it', async () => {
  const folder = new JournalFolder(createTestFolder());
  await folder.add('0-2.a', 'head\nend\n.\n');
  jest.spyOn(folder, 'read').mockResolvedValueOnce('head\nen');
  expect(await folder.stopAndRead('0-2.a')).toBe('head\nend\n.\n');
});
