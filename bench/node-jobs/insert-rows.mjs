// Alternates between the loop and the job, and prints their times as one line of JSON for each run (s). The first run only warms up.
import { deepStrictEqual } from 'node:assert';
import { connect } from '@das-node/client';
import { database, insert } from './insert.mjs';

const [runs, count, batchSize] = process.argv.slice(2).map(Number);
const rows = Array.from({ length: count }, (_, id) => ({
  id,
  email: `user${id}@example.com`,
  name: `Customer ${id}`,
  cents: id % 9_973,
}));
const das = await connect();
const pool = das.pool(new URL('./insert.mjs', import.meta.url), {
  sandbox: true,
  network: true,
  env: ['POSTGRES_URL'],
});
const getSecondsSince = (began) => (performance.now() - began) / 1000;

async function measure(fill) {
  await database.query('drop table if exists customers');
  await database.query('create table customers (id int primary key, email text unique, name text, cents int)');
  const began = performance.now();
  await fill(began);
  const seconds = getSecondsSince(began);
  deepStrictEqual((await database.query('select count(*)::int from customers')).rows, [{ count }]);
  return seconds;
}

for (let run = 0; run <= runs; run++) {
  const loop = await measure(async () => {
    for (let from = 0; from < count; from += batchSize) await insert(rows.slice(from, from + batchSize));
  });
  let submit;
  const job = await measure(async (began) => {
    const submitted = await pool.submit('insert', rows, { batchSize });
    submit = getSecondsSince(began);
    await submitted.wait();
  });
  if (run > 0) console.log(JSON.stringify({ loop, submit, job }));
}
await Promise.all([das.close(), database.end()]);
