import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { NoClusterError } from '@das/api-client';
import { api } from '@das/contracts';
import { identify, identifyMachine, resolveEndpoint } from '@das/cluster-home';
import { SystemClock } from '@das/platform/basics';
import { createTestFolder } from '@das/testing/folder';
import { closeTestServers, startTestServer as serve } from '@das/testing/http';
import { CliClient, withJobHint } from './cli-client.js';

describe('the client of a command', () => {
  const createClient = (...urls: string[]) => new CliClient({ urls, token: 'secret' }, new SystemClock());

  it('explains how to start a cluster if no node has ever responded', async () => {
    const unreachable = await serve(() => undefined);
    closeTestServers();
    await expect(createClient(unreachable).call(api.listNodes, {})).rejects.toThrow(NoClusterError);
    await expect(createClient(unreachable).call(api.listNodes, {})).rejects.toThrow(
      `no cluster at ${unreachable} (connection refused); check the address in DAS_URL or --url, or start the program`,
    );
    await expect(createClient().call(api.listNodes, {})).rejects.toThrow(/no cluster runs on this machine; start one/);
  });

  it('names the tunnel of a login to this machine, and does not suggest another cluster', async () => {
    const url = await serve(() => undefined);
    closeTestServers();
    const client = new CliClient(
      { urls: [url, url.replace('127.0.0.1', '0.0.0.0')], token: 'x', isLogin: true },
      new SystemClock(),
    );
    await expect(client.call(api.listNodes, {})).rejects.toMatchObject({
      details: { hint: expect.stringMatching(/^(?!.*das up).*kubectl port-forward/) },
    });
  });

  it('names the source of a rejected token', async () => {
    const refusal = { type: 't', title: 't', status: 401, detail: 'this needs the token', code: 'UNAUTHORIZED' };
    const url = await serve((_, response) => response.writeHead(401).end(JSON.stringify(refusal)));
    const client = new CliClient({ urls: [url], token: 'x', tokenFrom: '/home/me/.das/token' }, new SystemClock());
    await expect(client.call(api.listJobs, {})).rejects.toThrow(
      `the cluster at ${url} rejected the token from /home/me/.das/token`,
    );
  });

  it('follows the cluster of its home to a new address', async () => {
    const home = createTestFolder();
    const self = await identify(process.pid);
    const start = async (): Promise<string> => {
      const rest = await serve((_, response) => response.end('{"nodes":[]}'));
      const nodes = [{ name: 'node-1', state: 'ready', process: self, rest }];
      const state = { version: 1, state: 'ready', supervisor: self, tokenFile: '', nodes, machine: identifyMachine() };
      writeFileSync(join(home, 'cluster.json'), JSON.stringify(state));
      return rest;
    };
    await start();
    const client = new CliClient(await resolveEndpoint({ home }, { cwd: home, env: {} }), new SystemClock());
    await client.call(api.listNodes, {});
    closeTestServers();
    const moved = await start();
    await client.call(api.listNodes, {});
    expect(client.urls).toEqual([moved]);
    closeTestServers();
  });

  it('says that the job is not lost if no node responds', async () => {
    const ended = withJobHint('j-1', Promise.reject(new NoClusterError('lost')), 'das files j-1 --output-dir out');
    await expect(ended).rejects.toMatchObject({
      message: 'lost',
      details: { hint: expect.stringMatching(/job j-1 is not lost.*`das files j-1 --output-dir out`/) },
    });
  });
});
