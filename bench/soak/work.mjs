// The worker module of the application. Each deployment changes `version`, so a result shows which code has computed it.
import 'reflect-metadata';
import { Retry } from '@das-node/client';
import { Injectable, Module } from '@nestjs/common';

export const version = 0;

/** Reports the effects of these items of a job to the counter outside of the cluster. */
async function causeEffects(kind, key, indexes) {
  const body = JSON.stringify({ kind, key, indexes });
  const response = await fetch(process.env.COUNTER_URL, { method: 'POST', body });
  await response.arrayBuffer();
  if (response.status === 429) throw new Retry('the tenant asks for a pause', { after: 2, pause: true });
  return `${key} in version ${version}`;
}

export class Work {
  sendMail({ key }) {
    return causeEffects('mail', key, [0]);
  }

  sendWebhook({ key }) {
    return causeEffects('webhook', key, [0]);
  }

  async saveRows(rows) {
    const indexes = rows.map(({ index }) => index);
    await causeEffects('import', rows[0].key, indexes);
  }

  describe(key) {
    return `${key} in version ${version}`;
  }
}
Injectable()(Work);

export class WorkerModule {}
Module({ providers: [Work] })(WorkerModule);
