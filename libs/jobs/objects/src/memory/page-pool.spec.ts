import { holdPage, releasePage, takePage } from './page-pool.js';

describe('the pool of pages', () => {
  it('reuses a page only after its last user has ended', async () => {
    const page = takePage();
    const held = holdPage(page.subarray(5), () => Promise.resolve());
    releasePage(page);
    expect(takePage().buffer === page.buffer).toBe(false);
    await held;
    expect(takePage().buffer === page.buffer).toBe(true);
  });

  it('does not take other buffers', () => {
    const other = Buffer.alloc(takePage().length);
    releasePage(other);
    expect(takePage().buffer === other.buffer).toBe(false);
  });
});
