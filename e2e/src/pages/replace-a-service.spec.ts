// @tier release
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type NatsConnection, connect, credsAuthenticator, headers } from '@nats-io/transport-node';
import { until } from '../support/harness.js';
import { machineForTests } from './machine.js';
import { followSteps, listSteps, readPage } from './page.js';

const openTerminal = machineForTests('true');
const listGuideSteps = (section: string) => listSteps(readPage('docs/guides/cluster/replace-a-service.md', section));

/** Connects as the guide describes, without any library of this project. */
const connectAsService = (servers: string, file: string): Promise<NatsConnection> =>
  connect({
    servers,
    authenticator: credsAuthenticator(readFileSync(file)),
    inboxPrefix: '_INBOX.node.node-1',
    reconnect: false,
  });

/** Acts as a telemetry service with a typical mistake of Go, whose empty list becomes `null`. */
function serveTelemetry(nats: NatsConnection): void {
  const sender = headers();
  sender.set('das-from', 'node-1');
  const serve = (subject: string, reply: object) =>
    nats.subscribe(subject, {
      callback: (_, request) => void request.respond(JSON.stringify(reply), { headers: sender }),
    });
  serve('das.v1.telemetry.node-1.health.*', { service: 'telemetry', ready: true, reasons: [], pid: 1, startedAt: 0 });
  for (const subject of ['das.v1.telemetry.status.*', 'das.v1.telemetry.node-1.status.*'])
    serve(subject, { nodes: null });
  nats.publish('das.v1.membership.node-1.attributes.node-1', JSON.stringify({ service: 'telemetry' }));
}

it('a program with only a NATS client replaces a service, until its credential is revoked', async () => {
  const { folder, shell } = openTerminal();
  const connections: NatsConnection[] = [];
  const open = async (service: string) => {
    const url = (await shell('echo -n $NATS_URL')).stdout;
    connections.push(await connectAsService(url, join(folder, `credentials/${service}.creds`)));
    return connections.at(-1)!;
  };
  try {
    await followSteps(listGuideSteps('Replace the service on your machine'), folder, shell);
    const first = await open('telemetry');
    serveTelemetry(first);
    await followSteps(listGuideSteps('Check the replacement'), folder, shell);
    const [line] = /^dropped an invalid.*/m.exec(readPage('docs/guides/cluster/replace-a-service.md'))!;
    await until('the log names the field', async () =>
      (await shell('das nodes; cat home/log/node-1.log')).stdout.includes(line),
    );

    expect((await first.request('das.v1.store.current-term.node-1', '{}')).json()).toHaveProperty('term');
    await expect(first.request('das.v1.store.current-term.node-2', '{}')).rejects.toThrow(/permission/i);
    await expect(first.request('das.v1.store.register-node.node-1', '{}')).rejects.toThrow(/permission/i);
    expect(await shell('das cluster credential executor node-1 --out credentials')).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('node-1 is no worker node, so this credential can read'),
    });
    const executor = await open('executor');
    await expect(executor.request('das.v1.store.list-jobs.node-1', '{}')).rejects.toThrow(/permission/i);

    for (const [words, reason] of [
      ['telemetry node-1', 'telemetry.creds exists'],
      ['election node-9', 'no node node-9'],
      ['store node-1', 'results-store'],
    ])
      expect((await shell(`das cluster credential ${words} --out credentials`)).stderr).toContain(reason);

    await followSteps(listGuideSteps('Renew and revoke the credential'), folder, shell);
    await first.closed();
    expect((await (await open('telemetry')).request('das.v1.store.current-term.node-1')).json()).toHaveProperty('term');
  } finally {
    await Promise.all(connections.map((nats) => nats.close()));
    await shell('das down');
  }
}, 400_000);
