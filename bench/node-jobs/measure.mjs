// The part that the programs with cases share. `node PROGRAM RUNS PRODUCT,… CASE…` prints one line of JSON for each case.
import assert from 'node:assert/strict';

/** A product that needs longer for one run of a case hangs (ms). */
const runMsMax = 180_000;

export const listRows = (length, ms) => Array.from({ length }, (_, n) => ({ n, ms }));

/** Stores rows as one job, and checks its results. */
export const submit = async (product, rows) =>
  assert.deepEqual(
    await product.submit(rows),
    rows.map(({ n }) => n + 1),
  );

export async function measureMs(work) {
  const startedAt = performance.now();
  await work();
  return performance.now() - startedAt;
}

async function runUnlessHung(productName, work) {
  const timer = setTimeout(() => assert.fail(`${productName} has not finished after ${runMsMax} ms`), runMsMax);
  return work().finally(() => clearTimeout(timer));
}

/** Each case resolves with its time (ms). The products take turns, so that a slow minute of the machine affects all of them. */
export async function measureCases(cases, products, warmUp) {
  const [runs, productNames, ...names] = process.argv.slice(2);
  for (const name of names) {
    const open = new Map();
    for (const one of productNames.split(',')) {
      open.set(one, await products[one]());
      await runUnlessHung(one, () => warmUp(open.get(one)));
    }
    const seconds = Object.fromEntries(open.keys().map((one) => [one, []]));
    for (let run = 0; run < Number(runs); run++)
      for (const [one, product] of open) {
        const ms = await runUnlessHung(one, () => cases[name](product));
        seconds[one].push(Math.round(ms * 10) / 10_000);
      }
    for (const product of open.values()) await product.close();
    console.log(JSON.stringify({ name, seconds }));
  }
}
