import { z } from 'zod';
import { compileIfHot } from './validate.js';

it('compiles only a frequently used schema, once, and keeps its results and errors', () => {
  const schema = z.object({ name: z.string().max(3), size: z.int().default(1) });
  const used = Array.from({ length: 1_000 }, () => compileIfHot(schema));
  expect(used[99] === schema).toBe(true);
  expect(new Set(used).size).toBe(2);
  for (const value of [{ name: 'a', unknown: 1 }, { name: 'long' }, { name: 'a', size: 0.5 }, null]) {
    const fast = compileIfHot(schema).safeParse(value);
    const plain = schema.safeParse(value);
    expect({ data: fast.data, issues: fast.error?.issues }).toEqual({ data: plain.data, issues: plain.error?.issues });
  }
});
