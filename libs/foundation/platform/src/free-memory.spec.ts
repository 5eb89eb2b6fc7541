import { freeMemory } from './free-memory.js';

it('frees a large buffer, also twice, and never the pool that small buffers share', async () => {
  const large = Buffer.alloc(100_000);
  const small = Buffer.from('kept');
  freeMemory([large, large.subarray(1), small]);
  freeMemory([large]);
  expect(large.length).toBe(0);
  expect(String(small)).toBe('kept');
  // The port has closed completely by now.
  await new Promise((resolve) => setTimeout(resolve));
  const later = Buffer.alloc(100_000);
  freeMemory([later]);
  expect(later).toHaveLength(0);
});

it('spares a larger pool, as Node.js 26 has', () => {
  jest.replaceProperty(Buffer, 'poolSize', 65_536);
  const pool = Buffer.alloc(65_536);
  freeMemory([pool]);
  jest.restoreAllMocks();
  expect(pool).toHaveLength(65_536);
});
