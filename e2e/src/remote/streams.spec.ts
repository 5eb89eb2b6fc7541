// @tier release
// The stream between a remote node and its file service: on a link that breaks, and on its way through a relay and a second API node.
import { until } from '../support/harness.js';
import { cutLink, readTraffic, throttle } from './link.js';
import { RemoteSite, relayPort } from './site.js';

const site = new RemoteSite(1, { nodes: 2 });
const { run, machines } = site;

/** Returns the local ports of the connections that the second machine has to a port of the first one. */
const listConnections = (port: string): string[] =>
  machines.second.run('ss', '-Htn', 'state', 'established', `dport = :${port}`).match(/(?<=\.2:)\d+/g) ?? [];

async function findApi(name: string): Promise<URL> {
  return new URL((await site.rest.nodes()).find((node) => node.name === name)!.restUrl!);
}

it('a new stream continues a return after a cut link, and the item runs once', async () => {
  const submit = `das run --node lab-2 'tac {} > {}.out' :::`;
  await run(`mkdir -p ~/cut; cd ~/cut; echo > small; seq 700000 > large; ${submit} small`);
  const before = readTraffic(machines).sent;
  const { port } = await findApi('node-1');
  let ended;
  {
    using _slow = throttle(machines);
    ended = site.terminal.shell(`cd ~/cut; ${submit} large`);
    await until('the transfer runs', async () => readTraffic(machines).sent > before + 1_500_000);
    const open = listConnections(port);
    expect(open).toHaveLength(1);
    using _cut = cutLink(machines);
    await until('the node gives the stream up', async () => !listConnections(port).includes(open[0]!));
  }
  expect(await ended).toMatchObject({ code: 0 });
  await run(`cd ~/cut; tac large | cmp - large.out`);
  // The first attempt only finds that the node needs remote execution.
  expect((await site.listAttempts()).slice(1)).toMatchObject([{ state: 'committed' }]);
});

it('a node behind --via opens no port, and gets its files, also if the tunnel leads to another API node than the file service uses', async () => {
  const listPorts = () => machines.second.run('ss', '-Hlntu').split('\n').sort();
  const before = listPorts();
  const { lab } = await site.addLab('lab-3', { uid: 2 }, `--via ${machines.firstAddress}:${relayPort}`);
  const apis = [await findApi('node-1'), await findApi('node-2')];
  await run('mkdir -p ~/via; cd ~/via; seq 300000 > in');
  for (const { origin } of apis) {
    const home = site.clusterHome.replace(site.home, '~');
    const login = `DAS_URL=${origin} DAS_TOKEN_FILE=${home}/token DAS_CA_FILE=${home}/ca.crt`;
    await run(
      `cd ~/via; rm -f out; (export ${login}; das login --trust; das run --node lab-3 'tac {} > out' ::: in; das logout); tac in | cmp - out`,
    );
    expect(await site.hasCommitted('lab-3')).toBe(true);
  }
  // With MQTT, every node is a control node, which has an API.
  if (process.env['DAS_TEST_BUS'] !== 'mqtt') expect(listPorts()).toEqual(before);

  // Even with the secret path, neither a sandbox nor a remote worker reaches the sockets that replace the ports.
  const socket = (await lab.shell('shopt -s globstar; ls ~/**/tunnels/*/bus')).stdout.trim();
  const probe = `python3 -c 'import socket; print(socket.socket(socket.AF_UNIX).connect_ex("${socket}") == 0)'`;
  expect((await lab.shell(probe)).stdout).toBe('True\n');
  for (const mode of ['--sandbox --network', ''])
    expect(await run(`cd ~/via; das exec --node lab-3 ${mode} -- ${probe}`)).toBe('False');
});
