import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { SeriesFolder } from './series-folder.js';

let series: SeriesFolder;
beforeEach(() => {
  series = new SeriesFolder(join(createTestFolder(), 'series'));
});

it('orders jobs that start at once, so that each sees exactly those before it', async () => {
  const added = await Promise.all(Array.from({ length: 12 }, (_, at) => series.add(`w${at}`)));
  for (const [at, { number, earlier }] of added.entries()) {
    expect(earlier).toEqual(Array.from({ length: number - 1 }, (_, back) => number - 1 - back));
    expect(await series.read(number)).toEqual({ workspace: `w${at}` });
  }
});

it('keeps only the newest mark of a deleted job, and never gives its number to another job', async () => {
  for (const workspace of ['a', 'b', 'c']) await series.add(workspace);
  await series.mark(1, 'j-1');
  await series.mark(3, 'j-3');
  const entries = await Promise.all([1, 2, 3].map((number) => series.read(number)));
  expect(entries).toEqual([undefined, { workspace: 'b' }, { deleted: 'j-3' }]);
  expect(await series.add('d')).toEqual({ number: 4, earlier: [3, 2] });
});
