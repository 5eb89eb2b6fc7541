import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { formatRanges } from '@das/contracts';
import { createTestFolder } from '@das/testing/folder';
import { IntentFolder } from './intent-folder.js';
import { Flusher } from './flusher.js';

it('records only the items that have ended, and keeps an intent while its journal exists', async () => {
  const folder = createTestFolder();
  const intents = new IntentFolder(join(folder, 'intents'));
  const readPending = async () => (await intents.readAll()).map(({ pending }) => formatRanges(pending));
  const journal = join(folder, 'journal');
  writeFileSync(journal, '00000000 {"end":3,"result":{}}\n00000000 {"start":4,"text":""}\n.\n');
  const head = { from: 0, to: 9, boot: '', paths: [join(folder, 'not/yet'), '/no\0name'] };
  const warnings: string[] = [];
  const flusher = new Flusher((message) => warnings.push(message));

  try {
    flusher.watch(join(folder, 'deleted'));
    flusher.watch(await intents.add('ended', head, []));
    flusher.watch(await intents.add('running', { ...head, journal }, []), { from: 2, to: 6 });
    flusher.flushSoon();
    while ((await readPending()).includes('1-9') && warnings.length === 0) await pause(20);
    expect(await readPending()).toEqual(['3, 5-6']);
  } finally {
    await flusher.close();
  }

  expect(await readPending()).toEqual(['']);
  expect(warnings).toEqual([]);
});
