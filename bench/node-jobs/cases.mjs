// The cases of bench/node-jobs.mjs. Every result is checked.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { listRows, measureCases, measureMs, submit } from './measure.mjs';
import { products } from './products.mjs';

const call = async (product, row) => assert.equal(await product.call(row), row.n + 1);

/** Each case resolves with its time (ms). */
const cases = {
  // 20 uploads in turn, each with 10 rows of 5 ms.
  uploads: (product) =>
    measureMs(async () => {
      for (let upload = 0; upload < 20; upload++) await submit(product, listRows(10, 5));
    }),
  // 30 users at once, each with one task of 50 ms.
  tasks: (product) => measureMs(() => Promise.all(listRows(30, 50).map((row) => submit(product, [row])))),
  // One upload with 10,000 rows of 1 ms.
  large: (product) => measureMs(() => submit(product, listRows(10_000, 1))),
  // The median time of a call of 5 ms, while an upload with 3,000 rows of 10 ms uses all slots.
  async call(product) {
    await call(product, { n: 0, ms: 0 });
    const times = [];
    let isRunning = true;
    const callRepeatedly = async () => {
      for (await sleep(3_000); isRunning; await sleep(200))
        times.push(await measureMs(() => call(product, { n: times.length, ms: 5 })));
    };
    await Promise.all([submit(product, listRows(3_000, 10)).finally(() => (isRunning = false)), callRepeatedly()]);
    return times.sort((a, b) => a - b)[times.length >> 1];
  },
};

// Rows of this length make sure that both workers have started.
await measureCases(cases, products, async (product) => {
  for (let round = 0; round < 2; round++) await submit(product, listRows(4, 300));
});
