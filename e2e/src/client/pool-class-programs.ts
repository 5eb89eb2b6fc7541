/* The programs of pool-classes.spec.ts. They apply decorators as functions, so that they need no compiler. */

const work = `
import 'reflect-metadata';
import { registerClass } from '@das-node/client';
import '@das-node/client/nest';
import { Module } from '@nestjs/common';
import { Exclude } from 'class-transformer';
import Decimal from 'decimal.js';
import { DateTime } from 'luxon';
import { EntityNotFoundError } from 'typeorm/error/EntityNotFoundError.js';
export { DateTime, Decimal, EntityNotFoundError };
export class User { id = 1; name = 'Ada'; passwordHash = 'secret'; }
Exclude()(User.prototype, 'passwordHash');
export class Order { price = 250; count = 4; get total() { return this.price * this.count; } }
export class Work {
  findUser() { return new User(); }
  getTotal(order) { return order.total; }
  addYear(date) { return date.plus({ years: 1 }); }
  addTenth(amount) { return amount.plus('0.1'); }
  findMissing() { throw new EntityNotFoundError(User, { id: 2 }); }
}
export class WorkModule {}
Module({ providers: [Work] })(WorkModule);
export const apply = ([method, value]) => new Work()[method](value);
if (process.env.REMEDY === 'registered') {
  for (const type of [User, Order, EntityNotFoundError]) registerClass(type);
  registerClass(Decimal, { encode: (value) => value.toString(), decode: (text) => new Decimal(text) });
  registerClass(DateTime, {
    encode: (date) => [date.toMillis(), date.zoneName],
    decode: ([ms, zone]) => DateTime.fromMillis(ms, { zone }),
  });
}`;

/** Prints the responses for each way to call the provider. */
const responses = `
import { connect } from '@das-node/client';
import { DasModule, getRemoteToken } from '@das-node/client/nest';
import { Catch, ClassSerializerInterceptor, Controller, Get, Module, Param } from '@nestjs/common';
import { NestFactory, Reflector } from '@nestjs/core';
import { DateTime, Decimal, EntityNotFoundError, Order, Work, WorkModule } from './work.js';
const [file, options] = [new URL('./work.js', import.meta.url), { env: ['REMEDY'], retries: 2 }];
const rows = {
  user: (call) => call('findUser'),
  total: (call) => call('getTotal', new Order()),
  year: async (call) => (await call('addYear', DateTime.utc(2026))).year,
  decimal: async (call) => (await call('addTenth', new Decimal('0.2'))).toFixed(20),
  missing: (call) => call('findMissing'),
};
class Filter {
  catch(error, host) {
    host.switchToHttp().getResponse().status(error instanceof EntityNotFoundError ? 404 : 500).send(error.message);
  }
}
Catch()(Filter);
async function respond(imports, createCall) {
  class Rows { get(row) { return rows[row](createCall(app)); } }
  Param('row')(Rows.prototype, 'get', 0);
  Get(':row')(Rows.prototype, 'get', Object.getOwnPropertyDescriptor(Rows.prototype, 'get'));
  Controller()(Rows);
  class App {}
  Module({ imports, controllers: [Rows] })(App);
  const app = await NestFactory.create(App, { logger: false });
  await app.useGlobalInterceptors(new ClassSerializerInterceptor(new Reflector())).useGlobalFilters(new Filter()).listen(0, '127.0.0.1');
  const texts = {};
  for (const row of Object.keys(rows)) {
    const response = await fetch(await app.getUrl() + '/' + row);
    texts[row] = response.status + ' ' + await response.text();
  }
  await app.close();
  return texts;
}
const respondByPool = (local) => respond(
  [DasModule.forRoot({ local }), DasModule.registerPool({ file, module: WorkModule, providers: [Work], ...options })],
  (app) => (method, value) => app.get(getRemoteToken(Work))[method](value),
);
const das = await connect();
const jobs = das.pool(file, { ...options, sandbox: true });
async function callByJob(method, value) {
  for await (const result of (await jobs.submit('apply', [[method, value]], { retries: 0 })).results()) return result;
}
console.log(JSON.stringify({
  direct: await respond([], () => (method, value) => new Work()[method](value)),
  local: await respondByPool(true),
  pool: await respondByPool(false),
  job: await respond([], () => callByJob),
}));
await das.close();`;

const attempts = `
import { Fail } from '@das-node/client';
import das from 'das';
export function map(kind) {
  if (kind === 'fail') throw new Fail('attempt ' + das.attempt);
  if (kind === 'error') throw new Error('attempt ' + das.attempt);
  return { ['attempt' + das.attempt]: new (class Row {})() };
}`;

/** Prints the errors, which name the last attempt. */
const retries = `
import { connect } from '@das-node/client';
const das = await connect();
const [file, options] = [new URL('./attempts.js', import.meta.url), { sandbox: true, retries: 1, retryDelayMs: 1 }];
const pool = das.pool(file, options);
const read = (promise) => promise.catch((error) => error.message);
const errors = { script: await read(das.run(file, ['fail'], options)) };
for (const kind of ['error', 'fail', 'result'])
  errors[kind] = [await read(pool.run('map', kind)), await read((await pool.submit('map', [kind])).wait())];
console.log(JSON.stringify(errors));
await das.close();`;

export const poolClassProject = {
  'work.js': work,
  'responses.js': responses,
  'attempts.js': attempts,
  'retries.js': retries,
};
