import type { StoreClient } from '@das/store-client';
import { Fault } from '@das/contracts';
import { createAssignment } from '../../testing/fixtures.js';
import { ItemPages } from './store-pages.js';

const part = createAssignment({ from: 3, to: 5 });
const away = {
  askUntilReply: () => Promise.reject(new Fault('STORE_UNAVAILABLE', 'asked without need')),
} as unknown as StoreClient;

describe('the items of a part', () => {
  it('are read from the assignment if it contains them', async () => {
    const pages = new ItemPages(away, { ...part, kind: 'map', lines: '3\n"é"\n' }, new AbortController().signal);
    await pages.waitForFirst();
    expect(await pages.next()).toEqual({ count: 2, source: 0, raw: Buffer.from('3\n"é"\n') });
    expect(await pages.next()).toBeUndefined();
  });

  it('are read from the store otherwise', async () => {
    const pages = new ItemPages(away, part, new AbortController().signal);
    await expect(pages.next()).rejects.toThrow('asked without need');
  });
});

it('the pages of a part know the text of an item, also after the worker has read it', async () => {
  const pages = new ItemPages(
    away,
    { ...part, kind: 'map', lines: '"a\\nb"\n{"1":"c"}\n' },
    new AbortController().signal,
  );
  expect((await pages.next())?.count).toBe(2);
  expect(await pages.next()).toBeUndefined();
  expect([2, 3, 4, 5].map((item) => pages.findText(item))).toEqual([undefined, 'a\nb', '{"1":"c"}', undefined]);
});
