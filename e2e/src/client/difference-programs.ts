/* An application whose worker would differ from it. It is JavaScript, so it applies the decorators itself. */

const shop = `
import { Dependencies, Module } from '@nestjs/common';
import { EventEmitter2, EventEmitterModule } from '@nestjs/event-emitter';
import { Interval, ScheduleModule, SchedulerRegistry } from '@nestjs/schedule';
import { z } from 'zod';

export const decorate = (decorator, { prototype }, key) => decorator(prototype, key, Object.getOwnPropertyDescriptor(prototype, key));
export class Shop {
  constructor(events, registry) { Object.assign(this, { events, registry }); }
  poll() {}
  countTimers() { return this.registry.getIntervals().length; }
  pay() { return this.events.emit('paid'); }
  refund() { return z.object({ DRY_RUN: z.string().default('false') }).parse(process.env).DRY_RUN; }
}
Dependencies(EventEmitter2, SchedulerRegistry)(Shop);
decorate(Interval(3_600_000), Shop, 'poll');
export class ShopModule {}
Module({ imports: [ScheduleModule.forRoot(), EventEmitterModule.forRoot()], providers: [Shop] })(ShopModule);`;

const application = `
import { DasModule, getJobsToken, getRemoteToken } from '@das-node/client/nest';
import { Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { OnEvent } from '@nestjs/event-emitter';
import { ClsServiceManager } from 'nestjs-cls';
import { Shop, ShopModule, decorate } from './shop.js';

class Mailer { confirm() {} }
decorate(OnEvent('paid'), Mailer, 'confirm');
const file = new URL('./shop.js', import.meta.url);
const pool = DasModule.registerPool({ file, module: ShopModule, providers: [Shop], sandbox: false, env: [], startMs: 100_000 });
class AppModule {}
Module({ imports: [DasModule.forRoot(), ShopModule, pool], providers: [Mailer] })(AppModule);
const app = await NestFactory.createApplicationContext(AppModule, { logger: false, abortOnError: false });
const [shop, jobs] = [getRemoteToken, getJobsToken].map((getToken) => app.get(getToken(Shop)));
const explain = ({ message }) => message;
const asTenant = (run) => ClsServiceManager.getClsService().runWith({ tenant: 'acme' }, run).catch(explain);
console.log(JSON.stringify({
  timers: [app.get(Shop).countTimers(), await shop.countTimers()],
  event: await shop.pay().catch(explain),
  refund: await shop.refund().catch(explain),
  tenant: [await asTenant(() => shop.countTimers()), await asTenant(() => jobs.submit('countTimers', [1]))],
}));
await app.close();`;

const settings = `
import { read } from 'reader';
export function show(name) { console.log('shown', read(name)); return read(name) ?? null; }`;

const variables = `
import { connect } from '@das-node/client';
const das = await connect();
const module = new URL('./settings.js', import.meta.url);
const open = (options) => das.pool(module, options);
const submit = async (pool, names) => {
  const job = await pool.submit('show', names, { tolerate: '100%' });
  const values = (await Array.fromAsync(job.settled())).sort((a, b) => a.index - b.index);
  const logs = (await Array.fromAsync(job.logs())).map(({ text }) => text).sort();
  return { values: values.map(({ value, reason }) => reason?.message ?? value), logs };
};
const all = open({ sandbox: false, env: 'all' });
console.log(JSON.stringify({
  named: (await submit(open({ sandbox: true, env: [] }), ['PM2_HOME', 'STAGE'])).values,
  all: await submit(open({ sandbox: true, env: 'all' }), ['PM2_HOME', 'STAGE', 'DB_PASSWORD']),
  workspace: [await all.run('show', 'PM2_HOME'), await all.run('show', 'STAGE'), await all.run('show', 'DB_PASSWORD')],
}));`;

const retry = `
import { writeFileSync } from 'node:fs';
import { connect } from '@das-node/client';
const script = "import { existsSync } from 'node:fs'; import rate from './rate.js'; export function map(n) { if (n > 0 && !existsSync('ready')) throw new Error('early'); return rate; }";
writeFileSync('priced.js', script);
writeFileSync('rate.js', 'export default 19');
const job = await (await connect()).submit(new URL('./priced.js', import.meta.url), [0, 1], { sandbox: false, tolerate: 1 });
await job.wait();
writeFileSync('ready', '');
writeFileSync('rate.js', 'export default 7');
const refusal = await job.retry().catch(({ message }) => message);
writeFileSync('rate.js', 'export default 19');
writeFileSync('priced.js', 'export const map = () => 0');
const results = await job.retry().then((next) => Array.fromAsync(next.results()));
console.log(JSON.stringify({ refusal, results }));`;

export const differenceProject = {
  'retry-edited.js': retry,
  'shop.js': shop,
  'shop-application.js': application,
  'settings.js': settings,
  'show-variables.js': variables,
  'node_modules/reader/package.json': '{ "name": "reader", "version": "1.0.0", "type": "module", "main": "index.js" }',
  'node_modules/reader/index.js': 'export const read = (name) => process.env[name];',
};
