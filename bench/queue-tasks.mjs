// Times stored tasks that cost almost nothing, or mostly wait, next to BullMQ, pg-boss and Graphile Worker, and prints the medians.
// `node bench/queue-tasks.mjs [--runs 3] [--cases serial,callers] [--products das,bullmq-redis]` installs them in a temporary folder.
// Without `--cases` and `--products`, it writes bench/results/queue-tasks.json. It fails if one-item jobs are too slow.
import { compareProducts } from './lib/compare-products.mjs';

await compareProducts({
  name: 'queue-tasks',
  program: 'queue-cases.mjs',
  cases: ['serial', 'callers', 'waiting', 'bulk', 'bulk-waiting'],
  products: ['das', 'das-calls', 'bullmq-redis', 'pg-boss', 'graphile'],
  packages: ['bullmq@6.9.14', 'ioredis@6', 'pg-boss@12.45.0', 'graphile-worker@0.18.1'],
  ratiosMax: { serial: 5, callers: 2, waiting: 1.5 },
});
