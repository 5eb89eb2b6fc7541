// Runs the background work of a NestJS application with `pool.submit`, and with BullMQ on Redis and on Postgres, and prints the medians.
// `node bench/node-jobs.mjs [--runs 3] [--cases uploads,tasks] [--products das,bullmq-redis]` installs them in a temporary folder, and Redis
// if it is missing. Without `--cases` and `--products`, it writes bench/results/node-jobs.json. It fails if small jobs are too slow.
import { compareProducts } from './lib/compare-products.mjs';

const nest = ['@nestjs/core@12', '@nestjs/common@12', 'reflect-metadata@0.2', 'rxjs@7'];

await compareProducts({
  name: 'node-jobs',
  program: 'cases.mjs',
  cases: ['uploads', 'tasks', 'large', 'call'],
  products: ['das', 'bullmq-redis', 'bullmq-postgres'],
  packages: ['bullmq@6.9.14', 'ioredis@6', 'pg@8', ...nest],
  ratiosMax: { uploads: 3, tasks: 3 },
});
