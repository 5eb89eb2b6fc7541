// `node bench/record-nest-trace.mjs` writes docs/images/trace-nest.png: the trace of a request to the NestJS application of the README, which
// is traced as the guide says. It installs that application in a temporary folder, and needs Chromium and jaeger-all-in-one.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePort } from '../libs/launcher/embedded-servers/dist/index.js';
import { withCluster, withFolder } from './lib/cluster.mjs';
import { measuredEnv, run, start } from './lib/processes.mjs';
import { takeTracePicture, withJaeger } from './lib/trace-picture.mjs';

const repository = join(import.meta.dirname, '..');
const pages = {
  'src/app.module.ts': 'README.md',
  'src/primes.ts': 'README.md',
  'tracing.mjs': 'docs/guides/integrate/nestjs-production.md',
};
const main = `import { NestFactory } from '@nestjs/core';
import { AppModule } from './app.module.js';
await (await NestFactory.create(AppModule)).enableShutdownHooks().listen(Number(process.env.PORT), '127.0.0.1');`;
const nest = ['common', 'core', 'platform-express'].map((name) => `@nestjs/${name}@12`);
const tracing = ['sdk-node', 'instrumentation-http'].map((name) => `@opentelemetry/${name}@0.223.0`);
const packages = [...nest, ...tracing, 'reflect-metadata@0.2', 'rxjs@7', 'typescript@6', '@types/node@20'];
const compilerFlags = ['--module', 'nodenext', '--skipLibCheck', '--experimentalDecorators', '--emitDecoratorMetadata'];
/** The test of this prime takes about a second. */
const numbers = Array.from({ length: 12 }, () => 9_007_199_254_740_881);
/** The application sends its spans every five seconds. */
const exportMs = 8_000;

function readBlock(name, page) {
  const blocks = readFileSync(join(repository, page), 'utf8').split(/^```\w*\n/m);
  return blocks.find((block) => block.startsWith(`// ${name}\n`)) ?? '';
}

async function buildApplication(place) {
  const write = (name, text) => writeFileSync(join(place.cwd, name), text);
  mkdirSync(join(place.cwd, 'src'));
  write('package.json', '{ "type": "module" }');
  write('src/main.ts', main);
  for (const [name, page] of Object.entries(pages)) write(name, readBlock(name, page));
  const client = await run(['node', join(repository, 'tools/package/pack-client.mjs'), place.cwd], place);
  await run(['npm', 'install', '--no-audit', '--no-fund', client.trim(), ...packages], place);
  await run(['npx', 'tsc', ...compilerFlags, '--types', 'node', '--outDir', 'dist', 'src/main.ts'], place);
}

/** Submits the numbers through the application, and returns the ID of the job. */
async function postJob(port, ended) {
  const request = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(numbers) };
  for (;;) {
    const response = await fetch(`http://127.0.0.1:${port}/jobs`, request).catch(() => undefined);
    if (response !== undefined) return response.text();
    await Promise.race([sleep(200), ended]);
  }
}

/** Returns the address of the trace of the second job. The first job starts the workers, as in an application that is in use. */
async function runApplication(place, das, cluster) {
  const port = await freePort();
  const env = { ...place.env, PORT: String(port), DAS_URL: cluster.urls[0], DAS_TOKEN: cluster.token };
  const application = start(['node', '--import', './tracing.mjs', 'dist/main.js'], { ...place, env });
  try {
    await das.waitForJob(await postJob(port, application.ended));
    const { traceUrl } = await das.waitForJob(await postJob(port, application.ended));
    await sleep(exportMs);
    return traceUrl;
  } finally {
    await application.stop();
  }
}

await withFolder(async (cwd, signal) => {
  await buildApplication({ cwd, signal });
  await withJaeger(async (env) => {
    const place = { cwd, signal, env: { ...measuredEnv, ...env } };
    const url = await withCluster({ nodes: 3, slots: 1, env }, (das, cluster) => runApplication(place, das, cluster));
    await takeTracePicture(url, 'trace-nest.png', 'map item');
  });
});
