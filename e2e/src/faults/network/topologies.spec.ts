// @tier release
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { needs } from '@das/testing/run';
import { needsCluster, repository, script, until, waitForEnd } from '../../support/harness.js';
import { expectCompleteResult, work } from '../work.js';
import { Site, root } from './site.js';

needs('root', 'tun', 'iproute', 'nftables');
needsCluster();

const timeoutMs = 900_000;
/** A busy machine can stall a node for seconds, so suspicions last longer than by default. */
const env = { DAS_GOSSIP_TIMINGS: '{"suspicionMult":25}', DAS_GOSSIP_PROFILE: 'cluster' };

let site: Site;
afterEach(() => site?.remove(), timeoutMs);

const waitUntilAlive = (host: string) =>
  until(`${host} has a slot`, async () =>
    (await site.rest.nodes()).some(({ name, state, slots }) => name === host && state === 'alive' && slots > 0),
  );

describe('a node whose firewall drops all incoming connections', () => {
  const firewall =
    'add table inet wall; add chain inet wall in { type filter hook input priority 0; policy drop; }; ' +
    'add rule inet wall in iif lo accept; add rule inet wall in ip protocol tcp ct state established accept';

  /** Waits for the replies to some probes. Each reply changes the round-trip time. */
  async function watchProbes(): Promise<void> {
    let rttMs: number | undefined;
    for (let probes = 0; probes < 4; probes += 1)
      ({ rttMs } = await site.waitForMember('far', 'replies to a probe', (now) => now.rttMs !== rttMs));
  }

  it(
    'stays alive with --outbound-only, and runs parts and commands',
    async () => {
      site = await Site.of([root, 'far'], env);
      await site.run('far', ['nft', firewall]);
      await site.up();
      await site.join('far', '--outbound-only');
      await waitUntilAlive('far');
      await site.das('node', 'drain', root);
      const probing = watchProbes();
      const job = work(8, 0);
      const { id } = await site.rest.submit(job.submission);
      await waitForEnd(site.rest, id);
      await expectCompleteResult(site.rest, id, job);
      expect(await site.das('exec', '--sandbox', '--node', 'far', '--', 'echo', 'behind', 'the wall')).toContain(
        'behind the wall',
      );
      await probing;
      expect(await site.das('nodes', '--wide')).toMatch(/^far +(alive|suspect) .* bus /m);
      expect(await site.listLogTimes(root, 'far is dead')).toEqual([]);
      expect(await site.listLogTimes('far', `${root} is dead`)).toEqual([]);
    },
    timeoutMs,
  );
});

type Link = readonly [string, string];
const toName = (number: number | string): string => `node-${number}`;
const parseLinks = (text: string): Link[] =>
  text.split(' ').map((link) => [toName(link.charAt(0)), toName(link.charAt(2))]);

/** Node 1 has the broker. In each link `a-b`, b names a in `--via`, and a names b too unless the shape is a tree. */
const shapes = [
  { shape: 'ring of five', links: '1-2 2-3 3-4 4-5 1-5', cut: '1-5', killed: 2 },
  { shape: 'tree', links: '1-2 1-3 2-4 3-5', cut: '1-3', killed: 2 },
  {
    shape: '3×3 torus',
    links: '1-2 2-3 1-3 4-5 5-6 4-6 7-8 8-9 7-9 1-4 4-7 1-7 2-5 5-8 2-8 3-6 6-9 3-9',
    cut: '1-2',
    killed: 4,
  },
];

const listNeighbours = (host: string, links: readonly Link[]): string[] =>
  links.flatMap(([one, other]) => (one === host ? [other] : other === host ? [one] : []));

/** Returns the hosts that have a route, grouped by their distance from the root. */
function listLayers(links: readonly Link[]): string[][] {
  const layers = [[root]];
  for (const layer of layers) {
    const next = new Set(layer.flatMap((host) => listNeighbours(host, links)));
    for (const host of layers.flat()) next.delete(host);
    if (next.size > 0) layers.push([...next]);
  }
  return layers;
}

/** Creates the hosts, of which only neighbours can exchange packets. Starts the DAS server, which all hosts reach. Returns its URL. */
async function layCables(links: readonly Link[]): Promise<string> {
  const hosts = listLayers(links).flat();
  site = await Site.of([...hosts, 'server'], env);
  for (const host of hosts) {
    const strangers = hosts.filter((other) => !listNeighbours(host, links).includes(other));
    await site.network.oneWay([host], strangers, 'cut');
  }
  // The job keeps the best 100 answers. With 100 answers, every lost or repeated item changes the result.
  const options = ['--host', site.network.address('server'), '--generate', '100'];
  const server = site.start('server', [
    process.execPath,
    join(repository, 'examples/das-server/dist/main.js'),
    ...options,
  ]);
  const [[url]] = await Promise.all([server.printed(/http:\/\/[\d.]+:\d+/), site.up('--relay-port', '7422')]);
  return url;
}

/** Starts the nodes layer by layer, so that their first tunnels take the shortest routes. */
async function joinAll(links: readonly Link[], isTree: boolean): Promise<void> {
  const joinOne = async (host: string): Promise<void> => {
    const neighbours = listNeighbours(host, isTree ? links.filter(([, child]) => child === host) : links);
    const via = neighbours.map((neighbour) => `${site.network.address(neighbour)}:7422`).join(',');
    await site.join(host, '--via', via, '--relay-port', '7422');
  };
  for (const layer of listLayers(links).slice(1)) await Promise.all(layer.map(joinOne));
  await waitForRoutes(links);
}

/** Waits until each connected node takes part in the cluster and reports a shortest route that uses only `links`. */
async function waitForRoutes(links: readonly Link[]): Promise<void> {
  const isPath = (route: readonly string[]): boolean =>
    route.slice(1).every((hop, at) => listNeighbours(hop, links).includes(route[at] ?? ''));
  for (const [hops, layer] of listLayers(links).entries()) {
    for (const host of hops === 0 ? [] : layer) {
      await site.waitForMember(host, `has a route of ${hops} hops`, ({ state, route = [] }) => {
        const path = [...new Set([host, ...route])];
        return state === 'alive' && path.length === hops + 1 && isPath(path);
      });
      await waitUntilAlive(host);
    }
  }
}

/** Causes a fault after which only the links `left` work. Waits until the connected nodes are back, and the others are dead. */
async function survive(left: readonly Link[], fault: () => unknown): Promise<void> {
  await fault();
  await waitForRoutes(left);
  const connected = listLayers(left).flat();
  for (const host of site.network.hosts.filter((name) => name !== 'server' && !connected.includes(name)))
    await site.waitForMember(host, 'is dead', ({ state }) => state === 'dead');
}

async function cutAndRepair(links: readonly Link[], [one, other]: Link): Promise<void> {
  const left = links.filter((link) => link[0] !== one || link[1] !== other);
  await survive(left, () => site.network.between([one], [other], 'cut'));
  await site.network.between([one], [other], {});
  await waitForRoutes(links);
}

async function readResult(id: string): Promise<string> {
  expect((await waitForEnd(site.rest, id)).failure).toBeUndefined();
  return site.rest.results(id);
}

describe('das-quality returns the same bytes as without relays', () => {
  const code = script(readFileSync(join(repository, 'examples/das-quality/das_quality.py'), 'utf8'));

  it.each(shapes)(
    'in a $shape, after a cut link and a killed relay',
    async ({ shape, cut, killed, ...table }) => {
      const [links, victim] = [parseLinks(table.links), toName(killed)];
      const submission = { code, network: true, params: { url: await layCables(links) }, itemsPerPart: 5 };
      const expected = await readResult((await site.rest.submit(submission)).id);
      expect(expected.trimEnd().split('\n')).toHaveLength(100);
      await joinAll(links, shape === 'tree');

      // The rate keeps the job running until the faults are over.
      const { id } = await site.rest.submit({ ...submission, rate: '20/m' });
      const waitForWork = () =>
        until(`${victim} runs a part`, async () =>
          (await site.rest.liveParts(id, victim)).some(({ part }) => part.startsWith('map')),
        );
      await waitForWork();
      for (const link of parseLinks(cut)) await cutAndRepair(links, link);
      await waitForWork();
      const left = links.filter((link) => !link.includes(victim));
      await survive(left, () => site.kill(victim));
      await site.das('job', 'set', id, 'rate=1000/s');
      expect(await readResult(id)).toBe(expected);

      const farthest = listLayers(left).flat().at(-1) ?? '';
      expect(await site.das('exec', '--sandbox', '--node', farthest, '--', 'echo', 'far', 'away')).toContain(
        'far away',
      );
    },
    timeoutMs,
  );
});
