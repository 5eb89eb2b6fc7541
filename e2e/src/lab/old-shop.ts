import type { Gate } from '../support/gate.js';

/** Returns the files of an application that runs with the clients of the previous release and of this one. */
export const createShopFiles = ({ file, folder }: Gate) => ({
  'mails.mjs': `
import { existsSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';

export async function send({ subject }) {
  while (subject === 'unfinished' && existsSync(${JSON.stringify(file)})) await pause(50);
  return subject + ' from ' + process.env.SIGNATURE;
}
`,
  // Prints the ID of the job whose key and subject is the argument.
  'submit.mjs': `
import { connect } from '@das-node/client';

const das = await connect();
const options = { sandbox: true, env: ['SIGNATURE'], read: [${JSON.stringify(folder)}] };
const pool = das.pool(new URL('./mails.mjs', import.meta.url), options);
const subject = process.argv[2];
console.log((await pool.submit('send', [{ subject }], { name: 'mail', idempotencyKey: subject })).id);
await das.close();
`,
  // Prints the results of as many ended jobs as the argument says.
  'handle.mjs': `
import 'reflect-metadata';
import { connect } from '@das-node/client';
import { DasModule, OnJobEnded } from '@das-node/client/nest';
import { Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';

const das = await connect();
const done = Promise.withResolvers();
let left = Number(process.argv[2]);
class Mailer {
  async report({ id }) {
    for await (const result of das.job(id).results()) console.log(id, result);
    if (--left === 0) done.resolve();
  }
}
const method = Object.getOwnPropertyDescriptor(Mailer.prototype, 'report');
OnJobEnded({ group: 'mailer', name: 'mail' })(Mailer.prototype, 'report', method);
class AppModule {}
Module({ imports: [DasModule.forRoot({ autoStart: false })], providers: [Mailer] })(AppModule);

const app = await NestFactory.createApplicationContext(AppModule, { logger: false });
if (left > 0) await done.promise;
await app.close();
await das.close();
`,
});
