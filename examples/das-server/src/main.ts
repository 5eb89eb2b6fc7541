import 'reflect-metadata';
import { createServer } from './das-server.module.js';
import { buildTable, startGrowth } from './knowledge-base.js';
import { parseOptions, usage, UsageError, type Options } from './options.js';

const animals = new URL('../animals.metta', import.meta.url);

async function serve(options: Options): Promise<void> {
  const useAnimals = options.metta.length === 0 && options.generate === undefined;
  const table = buildTable({
    files: useAnimals ? [animals] : options.metta,
    similarities: options.generate ?? 0,
    seed: options.seed,
  });
  const latencyMs = options['engine-down'] ? Infinity : options.latency;
  const app = await createServer({
    table,
    latencyMs,
    bundleBytesMax: options['bundle-bytes'],
    bundlePauseMs: options['bundle-pause'],
    engineLostAfter: options['engine-lost'],
  });
  if (options.grow !== undefined) startGrowth(table, options.grow);
  await app.listen(options.port, options.host);
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.once(signal, () => void app.close());
  const url = await app.getUrl();
  process.stdout.write(`das-server: ${table.expressionCount} expressions; listening on ${url}\n`);
}

try {
  const options = parseOptions(process.argv.slice(2));
  if (options.help) process.stdout.write(usage);
  else await serve(options);
} catch (error) {
  process.stderr.write(`das-server: ${(error as Error).message}\n`);
  process.exitCode = error instanceof UsageError ? 2 : 1;
}
