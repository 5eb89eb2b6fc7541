/* The application of same-results.spec.ts. It is JavaScript, so it applies the decorators itself. */

/** Only the patterns in the options of the ORMs lead to these three modules. */
const foundByPatterns = {
  'dist/orders/order.entity.js': `
import { EntitySchema } from 'typeorm';
export const Order = new EntitySchema({ name: 'Order', tableName: 'orders', columns: { id: { type: Number, primary: true, generated: true }, note: { type: String } } });`,
  'dist/audit/stamp.subscriber.js': `
import { EventSubscriber } from 'typeorm';
export class Stamp { beforeInsert({ entity }) { entity.note += ' (stamped)'; } }
EventSubscriber()(Stamp);`,
  'dist/catalog/customer.js': `
import { EntitySchema } from '@mikro-orm/core';
export const Buyer = new EntitySchema({ name: 'Buyer', tableName: 'Customer', properties: { id: { type: 'number', primary: true }, tenant: { type: 'string' } } });`,
};

const context = `
import { AsyncLocalStorage } from 'node:async_hooks';
import { registerContext } from '@das-node/client';
import { ClsServiceManager } from 'nestjs-cls';
export const cls = ClsServiceManager.getClsService();
export const unregistered = new AsyncLocalStorage();
registerContext('request', {
  capture: () => (cls.isActive() ? { tenant: cls.get('tenant'), requestId: cls.get('requestId') } : undefined),
  restore: (store, run) => cls.runWith(store, run),
});`;

const ordersModule = `
import { writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { MikroORM } from '@mikro-orm/postgresql';
import { Dependencies, Module } from '@nestjs/common';
import { ConfigModule, ConfigService } from '@nestjs/config';
import { PrismaPg } from '@prisma/adapter-pg';
import { PrismaClient as OlderClient } from '@prisma/client';
import { ClsModule, ClsService } from 'nestjs-cls';
import pino from 'pino';
import { DataSource } from 'typeorm';
import { PrismaClient } from '../../generated/client.ts';
import { unregistered } from '../context.js';

const dir = dirname(fileURLToPath(import.meta.url));
export class Orders {
  constructor(config, cls) { Object.assign(this, { config, cls }); }
  async onModuleInit() {
    const url = this.config.getOrThrow('DATABASE_URL');
    const patterns = { entities: [dir + '/*.entity.js'], subscribers: [dir + '/../**/*.subscriber.js'] };
    this.typeorm = await new DataSource({ type: 'postgres', url, ...patterns }).initialize();
    this.mikro = await MikroORM.init({ clientUrl: url, entities: ['./dist/catalog'], entitiesTs: ['./src/catalog'] });
    this.prisma = new PrismaClient({ adapter: new PrismaPg({ connectionString: url }) });
    this.older = new OlderClient({ adapter: new PrismaPg({ connectionString: url }) });
  }
  async onModuleDestroy() { await Promise.all([this.typeorm.destroy(), this.mikro.close(), this.prisma.$disconnect(), this.older.$disconnect()]); }
  async book(at) {
    const tenant = this.cls.get('tenant');
    const lines = [];
    const log = pino({ base: null, timestamp: false, mixin: () => ({ requestId: this.cls.get('requestId') }) }, { write: (line) => lines.push(JSON.parse(line)) });
    log.info('booked');
    return {
      day: at.getDate(),
      amount: (1234.5).toLocaleString(),
      gateway: process.env.NODE_ENV === 'production' ? 'live' : 'test',
      note: (await this.typeorm.getRepository('Order').save({ note: 'new' })).note,
      ofPrisma: await this.prisma.customer.count({ where: { tenant } }),
      ofOlderPrisma: await this.older.customer.count({ where: { tenant } }),
      ofMikro: await this.mikro.em.fork().count('Buyer', { tenant }),
      currency: this.config.get('CURRENCY', 'USD'),
      lines,
    };
  }
  announce() { console.log('mode', process.env.NODE_ENV, process.env.TZ); }
  export(path) { writeFileSync(path ?? join(tmpdir(), 'export.csv'), 'a,b'); return 'written'; }
  readSender() { return this.config.get('MAIL_FROM', 'nobody'); }
  readRegion() { return process.env.REGION ?? 'none'; }
  readDebug() { return process.env.TRACING ?? 'off'; }
  readUnregistered() { return unregistered.getStore() ?? 'none'; }
}
Dependencies(ConfigService, ClsService)(Orders);
export class OrdersModule {}
const config = ConfigModule.forRoot({ ignoreEnvFile: true, validate: (all) => ({ ...all }) });
Module({ imports: [config, ClsModule.forRoot({ global: true })], providers: [Orders], exports: [Orders] })(OrdersModule);`;

const main = `
import { DasModule, getJobsToken, getRemoteToken } from '@das-node/client/nest';
import { Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { cls, unregistered } from './context.js';
import { Orders, OrdersModule } from './orders/orders.module.js';

const [mode, folder] = process.argv.slice(2);
const { DATABASE_URL, CURRENCY } = process.env;
const file = new URL('./orders/orders.module.js', import.meta.url);
const options = { sandbox: true, network: true, write: [folder], env: { DATABASE_URL, CURRENCY, TRACING: undefined } };
const pool = DasModule.registerPool({ file, module: OrdersModule, providers: [Orders], startMs: 200_000, ...options });
const warnings = [];
class AppModule {}
Module({ imports: mode === 'loop' ? [OrdersModule] : [DasModule.forRoot({ local: mode === 'local', onWarning: (text) => warnings.push(text) }), pool] })(AppModule);
const app = await NestFactory.createApplicationContext(AppModule, { logger: false, abortOnError: false });

const submit = async (method, item) => {
  const job = await app.get(getJobsToken(Orders)).submit(method, [item], { tolerate: 1 });
  for await (const result of job.results()) return result;
};
const ways = mode === 'loop'
  ? { call: async (method, item) => app.get(Orders)[method](item) }
  : { call: (method, item) => app.get(getRemoteToken(Orders))[method](item), job: submit };
const outcomes = {};
for (const [name, way] of Object.entries(ways)) {
  const attempt = (...call) => way(...call).catch((error) => ({ error: error.message + (error.hint ?? '') }));
  const book = (tenant) => cls.runWith({ tenant, requestId: 'for ' + tenant }, () => attempt('book', new Date('2027-03-04T03:30Z')));
  const same = [...(await Promise.all([book('acme'), book('other')])), await attempt('export', null), await attempt('export', folder + '/export.csv')];
  const limited = mode === 'loop' ? undefined : {
    relative: await attempt('export', 'export.csv'),
    sender: await attempt('readSender', null),
    region: await attempt('readRegion', null),
    refused: await attempt('readDebug', null),
    unregistered: await unregistered.run('leaked', () => attempt('readUnregistered', null)),
  };
  outcomes[name] = { same, limited };
}
if (mode === 'cluster') await ways.call('announce');
await app.close();
console.log(JSON.stringify({ ...outcomes, warnings }));`;

const lister = `
import { readdirSync } from 'node:fs';
export const list = (folder) => { try { return readdirSync(folder); } catch { return []; } };`;

/** Runs a pool whose code finds its plugins in a way that the client cannot foresee, and follows the hint. */
const listing = `
import { connect } from '@das-node/client';
const das = await connect();
const list = (include) => das.pool(new URL('./lister.js', import.meta.url), { sandbox: true, include }).run('list', 'plugins');
const refusal = await list().catch(({ message }) => message);
const write = await das.pool(async () => (await import('node:fs')).writeFileSync('a.csv', ''), { sandbox: true }).run().catch(({ message }) => message);
const workspace = await das.pool(() => process.env.REGION, { sandbox: false, env: [] }).run().catch(({ message }) => message);
console.log(JSON.stringify({ refusal, listed: await list([/include: \\['(.*?)'/.exec(refusal)[1]]), write, workspace }));`;

export const sameProject = {
  'dist/context.js': context,
  'dist/orders/orders.module.js': ordersModule,
  'dist/main.js': main,
  ...foundByPatterns,
  'tools/lister.js': lister,
  'tools/listing.js': listing,
  'plugins/tax.js': 'export const rate = 0.25;',
};
