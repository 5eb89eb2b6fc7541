// `node cases.mjs RUNS [CASE…]` prints one line of JSON for each case, with the times of all products. Every result is checked.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { products } from './products.mjs';

const listItems = (length, ms) => Array.from({ length }, (_, n) => ({ n, ms }));
const runOne = async (pool, item) => assert.equal(await pool.one(item), item.n + 1);
const runMany = async (pool, items) =>
  assert.deepEqual(
    await pool.many(items),
    items.map(({ n }) => n + 1),
  );

async function runInTurn(pool, items) {
  for (const item of items) await runOne(pool, item);
}

const cases = {
  serial: (pool) => runInTurn(pool, listItems(100, 0)),
  users: (pool) => Promise.all(Array.from({ length: 20 }, () => runInTurn(pool, listItems(15, 10)))),
  async rounds(pool) {
    for (let round = 0; round < 30; round++) await runMany(pool, listItems(20, 5));
  },
  'map-10ms': (pool) => runMany(pool, listItems(600, 10)),
  'map-0.1ms': (pool) => runMany(pool, listItems(10_000, 0.1)),
  // One empty call, after a minute of silence.
  idle: (pool) => runInTurn(pool, listItems(1, 0)),
};

/** The products take turns, so that a slow minute of the machine affects all of them. */
async function measure(name, runs) {
  const pools = await Promise.all(Object.entries(products).map(async ([product, open]) => [product, await open()]));
  const seconds = Object.fromEntries(pools.map(([product]) => [product, []]));
  for (const [, pool] of pools) await runMany(pool, listItems(4, 200));
  for (let run = 0; run < runs; run++) {
    if (name === 'idle') await sleep(60_000);
    for (const [product, pool] of pools) {
      const startedAt = performance.now();
      await cases[name](pool);
      seconds[product].push(Math.round(performance.now() - startedAt) / 1000);
    }
  }
  for (const [, pool] of pools) await pool.close();
  return seconds;
}

const [runs, ...names] = process.argv.slice(2);
for (const name of names.length > 0 ? names : Object.keys(cases))
  console.log(JSON.stringify({ name, seconds: await measure(name, Number(runs)) }));
