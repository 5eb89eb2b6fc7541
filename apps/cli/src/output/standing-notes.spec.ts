import type { JobEvent } from '@das/contracts';
import { createTestFolder } from '@das/testing/folder';
import type { Context } from '../context.js';
import { createNoteFilter } from './standing-notes.js';

const notes = [
  { message: 'm1 uses its own programs', standingTopic: 'programs' },
  { message: 'm2 uses its own programs', standingTopic: 'programs' },
  { message: 'm3 has another locale', standingTopic: 'locale' },
  { message: 'm4 is lost' },
];

/** Returns a function that watches a job with these notes, and returns the hosts whose note appears. */
function createWatcher(isBrief: boolean): (folder: string) => string[] {
  const context = { io: { env: { HOME: createTestFolder() } }, isBrief } as unknown as Context;
  return (folder) => {
    const isShown = createNoteFilter(context, folder);
    const shown = notes.filter((note) => isShown({ event: 'note', ...note } as JobEvent));
    return shown.map(({ message }) => message.slice(0, 2));
  };
}

it('shows a person one standing note for each topic, and only in the first job of a folder', () => {
  const watch = createWatcher(true);
  expect(watch('/a')).toEqual(['m1', 'm3', 'm4']);
  expect(watch('/a')).toEqual(['m4']);
  expect(watch('/b')).toEqual(['m1', 'm3', 'm4']);
});

it('gives a program all notes', () => expect(createWatcher(false)('/a')).toHaveLength(notes.length));
