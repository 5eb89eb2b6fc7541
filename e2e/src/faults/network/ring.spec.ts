// @tier release
import { needs } from '@das/testing/run';
import { allowGates } from '../../support/gate.js';
import { needsCluster } from '../../support/harness.js';
import { runWithFault } from '../work.js';
import { Site, root } from './site.js';

needs('root', 'tun', 'iproute');
needsCluster();

/** The root has the broker. Only neighbours can exchange packets. */
const left = 'node-2';
const far = 'node-3';
const right = 'node-4';
const relayPort = '7422';
/** A busy machine can stall a node for seconds, so suspicions last longer than by default. */
const env = { ...allowGates, DAS_GOSSIP_TIMINGS: '{"suspicionMult":25}', DAS_GOSSIP_PROFILE: 'cluster' };
let site: Site;

function joinVia(host: string, neighbours: readonly string[]): Promise<void> {
  const via = neighbours.map((neighbour) => `${site.network.address(neighbour)}:${relayPort}`).join(',');
  return site.join(host, '--via', via, '--relay-port', relayPort);
}

const waitForRoute = (host: string, hops: readonly string[]) =>
  site.waitForMember(
    host,
    `has the route ${hops.join()}`,
    ({ state, route = [] }) => state === 'alive' && route.filter((hop) => hop !== host).join() === hops.join(),
  );

beforeAll(async () => {
  site = await Site.of([root, left, far, right], env);
  await site.network.between([root], [far], 'cut');
  await site.network.between([left], [right], 'cut');
  await site.up('--relay-port', relayPort);
  await Promise.all([left, right].map((host) => joinVia(host, [root, far])));
  await joinVia(far, [left, right]);
});
afterAll(() => site?.remove());

it('a ring of four nodes completes a job, and routes around a cut link and a killed relay', async () => {
  const causeFaults = async (): Promise<void> => {
    await site.network.between([root], [right], 'cut');
    await waitForRoute(right, [far, left, root]);
    await site.network.between([root], [right], {});
    site.kill(left);
    await waitForRoute(far, [right, root]);
  };
  await runWithFault(site.rest, causeFaults, far);
  // The job could have ended without the far node. This one begins only if that node gets parts on its new route.
  await runWithFault(site.rest, async () => undefined, far);
});
