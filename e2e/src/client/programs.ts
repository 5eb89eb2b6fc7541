/* The programs of a user of `@das-node/client`, which package.spec.ts runs. */

/** Only the compiler reads this program. */
export const types = `
import { type JobView, connect } from '@das-node/client';
const das = await connect();
const lengths: AsyncIterable<number> = das.map(async (word) => word.length, ['a'], { retries: 1, limits: {} });
const state: JobView['state'] = 'running';
// @ts-expect-error
const wrongResult: string[] = await das.run((n) => n + 1, [1]);
// @ts-expect-error
das.map((n: number) => n, ['a']);
// @ts-expect-error
das.map((n) => n, [1], { retries: 'often' });
// @ts-expect-error
das.map((n, { factor }: { factor: number }) => n * factor, [1], { params: { factor: 'a' } });
interface Tree { readonly name?: string; readonly at: [number, number]; readonly children: readonly Tree[] }
const trees: Tree[] = await das.run(async (tree) => tree, [] as Tree[]);
const nothing: null[] = await das.run(() => {}, [1]);
const unknowns: unknown[] = await das.run({ language: 'python', text: '' }, [1]);
await das.run((text, { by }) => JSON.parse(text + by), ['1'], { params: { by: 2 } });
// @ts-expect-error
das.run((n) => new Date(n), [0]);
// @ts-expect-error
das.run(async (n) => ({ sets: [new Set([n])] }), [0]);
// @ts-expect-error
das.run((n) => BigInt(n), [0]);
// @ts-expect-error
das.run((day) => day.getTime(), [new Date()]);
// @ts-expect-error
das.run((n, { day }) => n + day.getTime(), [0], { params: { day: new Date() } });
// @ts-expect-error
das.run(function (this: { by: number }, n) { return n * this.by; }, [0]);
const pool = das.pool<{ pad(text: string, width: number): Promise<Date>; limit: number }>('/a.js');
const day: Date = await pool.run('pad', 'a', 1);
// @ts-expect-error
pool.run('pad', 'a');
// @ts-expect-error
pool.run('limit');
const sum: bigint = await das.pool((a: bigint, b: bigint) => a + b).run(1n, 2n);
// @ts-expect-error
const wrongState: JobView['state'] = 'sleeping';
`;

/** A CommonJS program. */
export const required = `
import client = require('@das-node/client');
void client.connect().then(async (das) => {
  const [outer, tools] = [2, { async double(n: number) { return n * 2; } }];
  console.log(await das.run(tools.double, [1, 2]), await das.run((n) => n, []));
  await das.map((n) => n * outer, [1], { retries: 0 }).next().catch((error) => console.log(error instanceof client.ItemError, error.message));
  await das.run((n) => n * outer, [1], { retries: 0 }).catch((error) => console.log(error.name, error.hint));

  await das.run((n) => console.log('printed', n), [7], { onLog: console.log });
  const job = await das.submit((n) => { if (n) throw new Error('odd'); return n; }, [0, 1], { retries: 0, tolerate: 1 });
  const outcomes: string[] = [];
  for await (const { index, status } of job.settled()) outcomes[index] = status;
  console.log(outcomes);
  try { for await (const n of job.results()) console.log(n); } catch (error) { console.log(String(error)); }

  const [stop, hang] = [new AbortController(), () => new Promise(() => setInterval(() => undefined, 1000))];
  await das.run(hang, [1], { name: 'aborted', signal: stop.signal, onProgress: () => stop.abort('enough') }).catch(console.log);
});
`;

/** Checks each result and the read-ahead. It ends 1,000 results after SIGUSR2. */
export const endless = `
import { connect } from '@das-node/client';
const das = await connect({ onNote: console.error });
let [read, expected, isKilled] = [0, 0, false];
process.once('SIGUSR2', () => (isKilled = true));
async function* count() { for (;;) yield read++; }
let left = 1000;
for await (const result of das.map((n) => n * 2, count(), { name: 'endless', readAhead: 200 })) {
  if (result !== 2 * expected++ || read - expected > 200) throw new Error(result + ' at ' + expected + ' of ' + read);
  if (expected === 500) console.log('running');
  if (isKilled && --left === 0) break;
}
`;

/** Seals the job of a running `map`, as the cluster does after a long pause, and then shuts its Nest application down. */
export const interrupted = `
import { Das } from '@das-node/client';
import { DasModule } from '@das-node/client/nest';
import { NestFactory } from '@nestjs/core';
const [url, token] = process.argv.slice(2);
const settings = { module: class {}, providers: [{ provide: 'token', useValue: token }], exports: ['token'] };
const module = DasModule.forRootAsync({ imports: [settings], inject: ['token'], useFactory: (token) => ({ url, token }) });
const app = await NestFactory.createApplicationContext(module, { logger: false });
const input = new TransformStream();
const writer = input.writable.getWriter();
const results = app.get(Das).map({ language: 'command', text: 'echo got {}' }, input.readable, { name: 'interrupted' });
for (const item of ['a', 'b', 'c']) {
  void writer.write(item);
  process.stdout.write((await results.next()).value.stdout);
  if (item === 'a') await fetch(url + '/v1/jobs/last/seal?items=1', { method: 'POST', headers: { authorization: 'Bearer ' + token } });
}
await app.close();
await results.next().catch((error) => console.log(error.message));
`;

/** An ES module and a CommonJS module of one program. */
export const mixed = {
  'mixed.ts': `
import { Das, ProblemError } from '@das-node/client';
import { DasModule } from '@das-node/client/nest';
import other from './other.cjs';
const convert = (das: Das): InstanceType<typeof other.client.Das> => das;
console.log(other.client.Das === Das, other.client.ProblemError === ProblemError, other.nest.DasModule === DasModule);
`,
  'other.cts': `
import client = require('@das-node/client');
import nest = require('@das-node/client/nest');
export = { client, nest };
`,
};

/** A project in the layout of NestJS 11. Jest must transform NestJS 12, which has only ES modules, but not the client. */
export const jestProject = {
  'package.json': JSON.stringify({
    jest: {
      cacheDirectory: '<rootDir>/cache',
      transform: { '\\.ts$': ['ts-jest', { tsconfig: '<rootDir>/tsconfig.json' }], '/@nestjs/.*\\.js$': '@swc/jest' },
      transformIgnorePatterns: ['/node_modules/(?!@nestjs/)'],
    },
  }),
  'tsconfig.json': JSON.stringify({
    compilerOptions: {
      module: 'commonjs',
      moduleResolution: 'node10',
      ignoreDeprecations: '6.0',
      target: 'es2022',
      strict: true,
      experimentalDecorators: true,
      emitDecoratorMetadata: true,
      types: ['jest', 'node'],
    },
  }),
  'cubes.module.ts': `
import { Injectable, Module } from '@nestjs/common';
@Injectable() class Exponent { value = 3; }
@Injectable()
export class Cubes {
  constructor(private readonly exponent: Exponent) {}
  calculate(n: number): number { return n ** this.exponent.value; }
}
@Module({ providers: [Exponent, Cubes] })
export class CubesModule {}
`,
  'squares.spec.ts': `
import { Das, type EndedJobView, ProblemError } from '@das-node/client';
import { DasModule, InjectRemote, OnJobEnded, type Remote } from '@das-node/client/nest';
import { Injectable } from '@nestjs/common';
import { Test } from '@nestjs/testing';
import { Cubes, CubesModule } from './cubes.module';

@Injectable()
class Squares {
  onEnded = (id: string): void => undefined;
  constructor(readonly das: Das, @InjectRemote(Cubes) readonly cubes: Remote<Cubes>) {}
  @OnJobEnded({ everyReplica: true })
  handle(job: EndedJobView): void { this.onEnded(job.id); }
}

it('runs a job', async () => {
  const pool = DasModule.registerPool({ file: require.resolve('./cubes.module'), module: CubesModule, providers: [Cubes], env: [] });
  const app = await (await Test.createTestingModule({ imports: [DasModule.forRoot(), pool], providers: [Squares] }).compile()).init();
  try {
    const squares = app.get(Squares);
    const ended = new Promise((resolve) => (squares.onEnded = resolve));
    const results: number[] = await squares.das.run((n) => n * n, [2, 3]);
    expect(results).toEqual([4, 9]);
    expect(await squares.cubes.calculate(2)).toBe(8);
    expect(await ended).toMatch(/^j-/);
    await expect(squares.das.job('j-missing').status()).rejects.toBeInstanceOf(ProblemError);
  } finally {
    await app.close();
  }
}, 120_000);
`,
};
