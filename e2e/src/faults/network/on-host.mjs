// Programs that run on the hosts of a test network. `on-host.mjs postgres|nats DIR ADDRESS [PORT]` runs a server. `on-host.mjs user` sends
// requests to the nodes, because the test itself cannot reach them. Each program exits together with the process that started it.
import { appendFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ServerReaper, startNatsServer, startPostgres } from '../../../../libs/launcher/embedded-servers/dist/index.js';

const [role, dir, address, port = '0'] = process.argv.slice(2);

async function postgres() {
  const settings = { listen_addresses: `127.0.0.1,${address}` };
  const server = await startPostgres({ dir, bin: process.env.DAS_PG_BIN, port: Number(port), settings });
  await appendFile(join(dir, 'data', 'pg_hba.conf'), 'host all all samenet scram-sha-256\n');
  process.kill(server.pid, 'SIGHUP');
  return { server, signal: 'INT', url: server.url.replace('@127.0.0.1', `@${address}`) };
}

async function nats() {
  const server = await startNatsServer({ dir, host: address });
  return { server, signal: 'TERM', url: server.url, token: server.token };
}

async function serve(start) {
  const { server, signal, ...facts } = await start();
  const serverReaper = new ServerReaper();
  serverReaper.watch([{ pid: server.pid, signal }]);
  process.once('disconnect', async () => {
    await server.stop();
    await serverReaper.dismiss();
  });
  process.send(facts);
}

function forwardRequests() {
  process.on('message', async ({ id, url, init, timeoutMs }) => {
    try {
      const response = await fetch(url, { ...init, signal: AbortSignal.timeout(timeoutMs) });
      process.send({ id, status: response.status, body: await response.text() });
    } catch (error) {
      process.send({ id, error: String(error.cause ?? error) });
    }
  });
  process.send({});
}

if (role === 'user') forwardRequests();
else await serve(role === 'postgres' ? postgres : nats);
