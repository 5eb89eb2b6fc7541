// `node cases.mjs RUNS PRODUCT,… CASE…` prints one line of JSON for each case, with the times of the products. Every result is checked.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { products } from './products.mjs';

/** A product that needs longer for one run of a case hangs (ms). */
const runMsMax = 180_000;

const listRows = (length, ms) => Array.from({ length }, (_, n) => ({ n, ms }));
const call = async (product, row) => assert.equal(await product.call(row), row.n + 1);
const submit = async (product, rows) =>
  assert.deepEqual(
    await product.submit(rows),
    rows.map(({ n }) => n + 1),
  );

async function measureMs(work) {
  const startedAt = performance.now();
  await work();
  return performance.now() - startedAt;
}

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

async function runUnlessHung(productName, work) {
  const timer = setTimeout(() => assert.fail(`${productName} has not finished after ${runMsMax} ms`), runMsMax);
  return work().finally(() => clearTimeout(timer));
}

/** Rows of this length make sure that both workers have started. */
async function openWarm(productName) {
  const product = await products[productName]();
  for (let round = 0; round < 2; round++) await submit(product, listRows(4, 300));
  return product;
}

/** The products take turns, so that a slow minute of the machine affects all of them. */
async function measure(name, productNames, runs) {
  const open = new Map();
  for (const one of productNames) open.set(one, await runUnlessHung(one, () => openWarm(one)));
  const seconds = Object.fromEntries(productNames.map((one) => [one, []]));
  for (let run = 0; run < runs; run++)
    for (const [one, product] of open) {
      const ms = await runUnlessHung(one, () => cases[name](product));
      seconds[one].push(Math.round(ms * 10) / 10_000);
    }
  for (const product of open.values()) await product.close();
  return seconds;
}

const [runs, productNames, ...names] = process.argv.slice(2);
for (const name of names)
  console.log(JSON.stringify({ name, seconds: await measure(name, productNames.split(','), Number(runs)) }));
