// The cases of bench/queue-tasks.mjs. Every result is checked.
import { listRows, measureCases, measureMs, submit } from './measure.mjs';
import { products } from './queue-products.mjs';

async function submitInTurn(product, count, ms) {
  for (const row of listRows(count, ms)) await submit(product, [row]);
}

const runCallers = (product, callers, count, ms) =>
  Promise.all(Array.from({ length: callers }, () => submitInTurn(product, count, ms)));

const cases = {
  serial: (product) => measureMs(() => submitInTurn(product, 200, 0)),
  callers: (product) => measureMs(() => runCallers(product, 50, 40, 0)),
  waiting: (product) => measureMs(() => runCallers(product, 100, 3, 100)),
  bulk: (product) => measureMs(() => submit(product, listRows(50_000, 0))),
  'bulk-waiting': (product) => measureMs(() => submit(product, listRows(3_000, 100))),
};

await measureCases(cases, products, async (product) => {
  await runCallers(product, 4, 1, 300);
  await submitInTurn(product, 20, 0);
});
